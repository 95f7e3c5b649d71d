using System.Diagnostics;

namespace Testbed.Links;

/// <summary>Polls the <see cref="PortMirror"/> of every target on a dedicated thread.</summary>
internal sealed class PortMirrors : IDisposable
{
    private readonly List<PortMirror> _mirrors = [];
    private readonly AutoResetEvent _wake = new(false);
    private readonly Thread _thread;
    private volatile bool _isDisposed;

    public PortMirrors(IReadOnlyDictionary<Link, Listener> listeners)
    {
        // Skip listeners bound to port 0, because Linux releases an ephemeral port when its socket stops listening.
        var mirrored = listeners.Keys.Where(link => link.Spec.Listen.Port != 0);
        foreach (var links in mirrored.GroupBy(link => link.Spec.Target))
        {
            var mirror = new PortMirror(links.Key, links.ToLookup(link => listeners[link]));
            _mirrors.Add(mirror);
            foreach (var link in links)
            {
                link.TargetClosed = () => Refresh(mirror);
            }
        }

        Refresh();
        _thread = new Thread(Poll) { IsBackground = true, Name = "testbed ports" };
        _thread.Start();
    }

    public void Refresh() => _mirrors.ForEach(Refresh);

    public void Dispose()
    {
        _isDisposed = true;
        _wake.Set();
        _thread.Join();
    }

    private void Refresh(PortMirror mirror)
    {
        mirror.Refresh();
        if (!mirror.IsListening)
        {
            _wake.Set();
        }
    }

    private void Poll()
    {
        var sinceFullPoll = Stopwatch.StartNew();
        while (!_isDisposed)
        {
            var due = _mirrors.FindAll(mirror => !mirror.IsListening);
            if (sinceFullPoll.Elapsed >= PortMirror.OpenInterval)
            {
                due = _mirrors;
                sinceFullPoll.Restart();
            }

            due.ForEach(mirror => mirror.Refresh());
            var areAllOpen = _mirrors.TrueForAll(mirror => mirror.IsListening);
            _wake.WaitOne(areAllOpen ? PortMirror.OpenInterval : PortMirror.ClosedInterval);
        }
    }
}
