using Testbed.Harness.Kubernetes.Pods;
using Testbed.Injectors;

namespace Testbed.Harness.Kubernetes.Attached;

/// <summary>A fault that a script in a Pod keeps up only while the harness renews its lease.</summary>
internal sealed class HeldFault : IDisposable
{
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(PodScripts.LeaseSeconds);

    private readonly ShellStream _shell;
    private readonly CancellationTokenSource _release = new();
    private readonly Task<string?> _undone;
    private readonly Task _renewing;

    private HeldFault(ShellStream shell, string answer)
    {
        _shell = shell;
        Answer = answer;
        _undone = shell.ReceiveAsync(CancellationToken.None);
        _renewing = RenewAsync();
    }

    /// <summary>The script's answer when it had applied the fault.</summary>
    public string Answer { get; }

    /// <summary>Lets the script apply its fault. Throws <see cref="NodeControlException"/> if it does not.</summary>
    public static async Task<HeldFault> BeginAsync(ShellStream shell)
    {
        try
        {
            using var limit = new CancellationTokenSource(Lease);
            await shell.SendLineAsync("", limit.Token);
            var answer = await shell.ReceiveAsync(limit.Token);
            return new HeldFault(shell, answer ?? throw new IOException(shell.Errors));
        }
        catch (Exception e) when (KubeApi.IsRefusal(e))
        {
            shell.Dispose();
            throw new NodeControlException("the script in the Pod failed: " + KubeRefusal.Line(e.Message));
        }
    }

    /// <summary>Ends the fault, and returns the script's answer. Returns null if it had ended already.</summary>
    public async Task<string?> EndAsync()
    {
        var hadEnded = _undone.IsCompleted;
        await _release.CancelAsync();

        // Without an answer, the lease has expired by the time that this wait does.
        Task ending = Task.WhenAll(_renewing, _undone).WaitAsync(Lease);
        await ending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !hadEnded && _undone.IsCompletedSuccessfully ? await _undone : null;
    }

    public void Dispose()
    {
        _shell.Dispose();
        _release.Dispose();
    }

    private async Task RenewAsync()
    {
        while (!_release.IsCancellationRequested)
        {
            await Task.Delay(Lease / 4, _release.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _shell.SendLineAsync(_release.IsCancellationRequested ? "end" : "", CancellationToken.None);
        }
    }
}
