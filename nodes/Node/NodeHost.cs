using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Testbed.Log;
using Testbed.Node.Disk;
using Testbed.Node.Server;
using Testbed.Node.Sockets;
using Testbed.Wire;

namespace Testbed.Node;

internal static class NodeExit
{
    public const int Ok = 0;
    public const int Usage = 64;
    public const int PortInUse = 69;
    public const int Fault = 70;
    public const int Disk = 74;

    /// <summary>Prints the reason for exiting and returns the exit code.</summary>
    public static int With(int code, string reason)
    {
        Console.Error.WriteLine($"testbed-node: {reason}");
        return code;
    }
}

/// <summary>Manages a node's lifecycle: listening, log recovery, serving and shutdown.</summary>
internal sealed class NodeHost : IAsyncDisposable
{
    private readonly NodeOptions _options;
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource<(int Code, string Reason)> _end =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly NodeRuntime _node;
    private readonly NodeHealth _health = new();
    private readonly WebApplication _app;
    private readonly ILogger _log;

    public NodeHost(NodeOptions options)
    {
        _options = options;
        _node = new NodeRuntime(options, TimeProvider.System, _stopping.Token);
        _app = GrpcServer.Build(_node, _health, Epoll.All);
        _log = _app.Services.GetRequiredService<ILoggerFactory>().CreateLogger("Testbed.Node");
    }

    public void Stop(string reason) => End(NodeExit.Ok, reason);

    /// <summary>Runs the node until it is stopped or fails, and returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        // Let the core validate its options before binding a port or touching the data directory.
        _ = CreateCore(_options);
        try
        {
            await _app.StartAsync();
        }
        catch (IOException taken) when (taken.InnerException is AddressInUseException or SocketException)
        {
            // If the error does not mention the main port, the conflict is on the metrics port.
            return NodeExit.With(NodeExit.PortInUse,
                taken.Message.Contains($":{_options.Listen.Port}", StringComparison.Ordinal)
                    ? $"cannot listen on {_options.Listen}: port in use" : taken.Message);
        }
        catch (SocketException refused)
        {
            return NodeExit.With(NodeExit.PortInUse, $"cannot listen on {_options.Listen}: {refused.Message}");
        }

        if (_node.Certificate is null && !IPAddress.IsLoopback(_options.Listen.Address))
        {
            _log.NoAuthentication(_options.Listen.ToString());
        }

        if (_node.Faults is not null)
        {
            _log.AllowsFaults();
        }

        try
        {
            return await ServeAsync();
        }
        catch (Exception e) when (DiskTrouble(e, _options.DataDirectory) is { } trouble)
        {
            return NodeExit.With(NodeExit.Disk, trouble);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _stopping.Dispose();
    }

    private static string? DiskTrouble(Exception e, string directory) => e switch
    {
        DirectoryRefusedException => $"data directory {directory} {e.Message}",
        LogFormatException =>
            $"data directory {directory}: {e.Message}; nothing was changed: {DirectoryRefusedException.OtherVersion}",
        InvariantViolation => $"the log in {directory} cannot be replayed: {e.Message}",
        LogCorruptException => e.Message,
        IOException or UnauthorizedAccessException => $"data directory {directory}: {e.Message}",
        _ => null,
    };

    private static INodeCore CreateCore(NodeOptions options)
    {
        try
        {
            return options.Core.Create(options);
        }
        catch (ArgumentException wrong)
        {
            throw new NodeOptionsException(wrong.Message.ReplaceLineEndings(" "));
        }
    }

    private async Task<int> ServeAsync()
    {
        using var dir = _options.DataDirectory.Length > 0 ? NodeDirectory.Open(_options) : null;
        NodeLoop? loop = null;
        var sign = new MembershipMarker(
            _options.DataDirectory, _options.IsSynced ? dir!.Files.Sync : null);
        var former = _options with { FormerNote = sign.Note };
        var (core, log, recovered) = _options.IsVolatile
            ? (CreateCore(former with { Amnesia = _options.Joins || sign.IsThere }),
                new VolatileLog(), 0)
            : OpenLog(dir!, former, () => loop!.LogAdvanced());
        if (dir is not null)
        {
            dir.Sign(_log);
            _node.Cluster = dir.Cluster;
        }

        loop = new NodeLoop(core, log, _node.Faults?.Clock ?? _node.Time,
            fault => End(NodeExit.Fault, fault is InvariantViolation ? fault.Message : fault.ToString()))
        {
            ReadsClockBeforeFlush = _options.Core.ReadsClockBeforeFlush(_options),
            Slowdown = _options.TestSlow > 0 ? new Slowdown(_options.TestSlow) : null,
            TookPart = note =>
            {
                if (_options.IsVolatile || !note.IsEmpty)
                {
                    sign.Leave(note);
                }
            },
            Lost = isLost =>
            {
                if (isLost)
                {
                    _log.Lost();
                }
                else
                {
                    _log.FoundAgain();
                }
            },
            NewReign = (term, leader) => _log.NewReign(term, leader?.ToString() ?? "unknown"),
        };
        using var calls = new OutstandingCalls(loop, _node);
        var unary = new UnaryCalls(_node, calls);
        using var memory = new MemoryKeeper(_node);
        loop.Start();
        _node.Ready(loop, unary, log);
        var links = new PeerLinks(_node, loop, _log);
        await using (links)
        {
            loop.TellPeersTo(links.Open);
            loop.PeerConnected = links.Redial;
            _health.SetServing(true);
            _log.Serves(_options.Id.ToString(), _options.Core.Name, _options.Listen.ToString(), recovered);
            if (recovered == 0 && _options.Nodes.Count > 1)
            {
                _log.StartsEmpty();
            }

            var (code, reason) = await _end.Task;
            if (code != NodeExit.Ok)
            {
                // Exit without a clean shutdown, because the state in memory or on disk cannot be trusted. The next
                // start recovers from the log.
                Environment.Exit(NodeExit.With(code, reason));
            }

            _log.Stops(reason);
            _health.SetServing(false);
            await _stopping.CancelAsync();
            await _app.StopAsync();
        }

        loop.Stop();
        log.Stop();
        return NodeExit.Ok;
    }

    // True if the peers could readmit this node after it discards its log. That requires at least three Raft nodes, or
    // an erasure code with at least two parity elements.
    private bool CanDoWithoutUs => _options.Nodes.Count - Math.Max(1, _options.DataElements) >= 2;

    private (INodeCore Core, INodeLog Log, long Recovered) OpenLog(
        NodeDirectory dir, NodeOptions options, Action advanced)
    {
        try
        {
            return Recover(dir, options, advanced);
        }
        catch (LogCorruptException corrupt) when (!_options.RefusesDamagedLog && CanDoWithoutUs)
        {
            // The node has lost acknowledged data, so it must not vote under its old identity. A majority of intact
            // nodes admits it as a new member.
            var aside = dir.Files.PutAside();
            _log.PutAside(corrupt.Message, aside);
            return Recover(dir, options, advanced);
        }
    }

    private (INodeCore Core, INodeLog Log, long Recovered) Recover(
        NodeDirectory dir, NodeOptions options, Action advanced)
    {
        var directory = dir.Files;
        var core = CreateCore(options with { Amnesia = directory.HasPutAside || _options.Joins });
        var recovered = 0L;
        var disk = _node.Faults?.Over(directory) ?? directory;
        var logOptions = _options.Log with { MustExist = dir.MustHaveLog };
        var log = WriteAheadLog.Open(disk, logOptions, (type, payload) =>
        {
            recovered++;
            core.Recover(type, payload);
        });
        foreach (var cut in log.Cuts)
        {
            _log.CutTornTail(cut.File, cut.Offset, cut.LastSequence);
        }

        var writer = new LogWriter(log, _options.IsSynced, advanced,
            refused => End(NodeExit.Disk, $"the log cannot be written: {refused.Message}"));
        return (core, writer, recovered);
    }

    /// <summary>
    /// Requests shutdown. The first call sets the exit code. A failure during graceful shutdown exits immediately,
    /// because shutdown could otherwise wait forever for the failed component.
    /// </summary>
    private void End(int code, string reason)
    {
        if (!_end.TrySetResult((code, reason)) && code != NodeExit.Ok)
        {
            Environment.Exit(NodeExit.With(code, reason));
        }
    }
}
