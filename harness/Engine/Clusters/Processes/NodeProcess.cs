using System.ComponentModel;
using System.Diagnostics;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>
/// A program that was started, with all its descendants on Linux; elsewhere only kill and pause find them.
/// </summary>
internal sealed class NodeProcess : IRunningNode, IAsyncDisposable
{
    private const string EndOfInput = "EOF on stdin";

    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PauseTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ExitPoll = TimeSpan.FromMilliseconds(10);

    private readonly Process _process;
    private readonly ProcessTree? _tree;
    private readonly string _logFile;
    private readonly bool _hasInput;
    private readonly long? _oomKillsBefore = OomKiller.Kills();
    private readonly Func<string?>? _interference;
    private volatile bool _isEnding;
    private volatile int _daemon;

    // Only where there is no tree.
    private volatile IReadOnlyList<int> _pausedDescendants = [];

    /// <summary>Starts it; throws <see cref="ClusterStartException"/>.</summary>
    /// <param name="logFile">Where that sends its output.</param>
    /// <param name="start">In place of <see cref="Process.Start(ProcessStartInfo)"/>.</param>
    /// <param name="interference">Asked at its exit; see <see cref="NodeEnd.Interference"/>.</param>
    public NodeProcess(
        string name, ProcessStartInfo info, string logFile, string? mark = null,
        Func<ProcessStartInfo, Process?>? start = null, Func<string?>? interference = null)
    {
        _interference = interference;
        _hasInput = info.RedirectStandardInput;
        (Name, _logFile) = (name, logFile);
        try
        {
            _process = (start ?? Process.Start)(info) ?? throw new ClusterStartException($"{name} did not start");
        }
        catch (Exception e) when (e is Win32Exception or IOException)
        {
            throw new ClusterStartException($"{name} could not be started: {e.Message}");
        }

        Pid = _process.Id;
        StartToken = ProcessIdentity.StartToken(Pid);
        _tree = OperatingSystem.IsLinux() ? new ProcessTree(Pid, mark) : null;
        Exit = WatchAsync(info.RedirectStandardError ? PumpLogAsync() : Task.CompletedTask);
    }

    /// <summary>Takes up one that an earlier harness started. It is no child, so its exit code stays unknown.</summary>
    public NodeProcess(string name, Process process, string logFile, string? mark)
    {
        Name = name;
        _logFile = logFile;
        _process = process;
        Pid = process.Id;
        StartToken = ProcessIdentity.StartToken(Pid);
        _tree = OperatingSystem.IsLinux() ? new ProcessTree(Pid, mark) : null;
        Exit = GoneAsync(code: null);
    }

    public string Name { get; }

    /// <summary>Of its first process.</summary>
    public int Pid { get; }

    /// <summary>Of its first process, see <see cref="ProcessIdentity"/>.</summary>
    public string? StartToken { get; }

    public Task<NodeEnd> Exit { get; }

    public Stream Input => _process.StandardInput.BaseStream;

    /// <summary>Only an embedded store has one; the output of other nodes goes to their logs.</summary>
    public Stream Output => _process.StandardOutput.BaseStream;

    public ProcessTree? Tree => _tree;

    /// <summary>Null while it lives.</summary>
    public NodeEnd? Ended { get; private set; }

    /// <summary>How it ended and what it wrote last; null while it lives.</summary>
    public string? LastWords => Ended is { } exit ? $"{exit}; its log ends with: {LastLogLine}" : null;

    /// <summary>Called after each look at its processes, and before and after its end.</summary>
    public Action Looked { get; set; } = () => { };

    /// <summary>Set for a program that exits when its input closes.</summary>
    public Action? CloseInput { get; set; }

    public string StopRequest { get; private set; } = "SIGTERM";

    public string Where => FormattableString.Invariant($"pid {(_daemon == 0 ? Pid : _daemon)}");

    /// <summary>Those that lived when it was last looked at.</summary>
    public IEnumerable<(int Pid, string? StartToken)> Processes =>
        Ended is not null ? [] : _tree?.Known.Select(stat => (stat.Pid, (string?)stat.StartToken))
            ?? [(Pid, StartToken), .. _pausedDescendants.Select(pid => (pid, (string?)null))];

    /// <summary>State letters of its processes now; empty where the system does not tell.</summary>
    public string States => string.Concat(_tree?.Look().Select(stat => stat.State) ?? []);

    private string LastLogLine => LogTail.LastLine(_logFile, Ended?.Code);

    /// <summary>Whether a process was one of its own when it was last looked at.</summary>
    public bool Has(ProcessStat stat) =>
        _tree?.Known.Any(known => known.Pid == stat.Pid && known.Start == stat.Start) == true;

    public void Log(string line) => File.AppendAllLines(_logFile, [line]);

    public Task<string> LastLogLineAsync() => Task.FromResult(LastLogLine);

    public Task<string> LogTailAsync() => Task.FromResult(LogTail.Read(_logFile));

    public Task SignalAsync(bool orderly, CancellationToken cancel)
    {
        _isEnding = true;

        // What its processes leave behind can be told from that of others only while they live.
        Looked();
        if (_tree is null && (!orderly || (OperatingSystem.IsWindows() && !_hasInput)))
        {
            _process.Kill(entireProcessTree: true);
        }
        else if (OperatingSystem.IsWindows())
        {
            // Windows has no SIGTERM; the end of its input tells the node to end.
            StopRequest = EndOfInput;
            _process.StandardInput.Close();
        }
        else if (orderly && CloseInput is not null && _tree?.Look().Any(stat => stat.HandlesTerminate) == false)
        {
            // Without a handler, SIGTERM would end it as a kill does, before it has closed its store.
            StopRequest = EndOfInput;
            CloseInput();
        }
        else
        {
            Send(orderly ? UnixSignal.Terminate : UnixSignal.Kill);
        }

        return Task.CompletedTask;
    }

    public async Task<FaultEvidence> PauseAsync(CancellationToken cancel)
    {
        try
        {
            Send(UnixSignal.Stop);
            if (_tree is null)
            {
                _pausedDescendants = await ProcessTree.DescendantsByPsAsync(Pid, cancel).ConfigureAwait(false);
                SignalPausedDescendants(UnixSignal.Stop);
            }

            var states = await StatesOnceAsync(state => state == 'T', cancel).ConfigureAwait(false);

            // One that waits within the kernel, as for its vforked child, stops as soon as it comes back.
            return states.All(state => state is 'T' or 't' or 'D') ? new Signalled("SIGSTOP", states, Where)
                : throw new NodeControlException($"{Name} did not stop running after SIGSTOP");
        }
        catch when (HostOs.Current.Has(OsFeature.Pause))
        {
            // Nobody heals a fault that was not injected.
            _ = TrySend(UnixSignal.Continue);
            throw;
        }
    }

    public async Task<FaultEvidence> ResumeAsync(CancellationToken cancel)
    {
        SignalPausedDescendants(UnixSignal.Continue);
        _pausedDescendants = [];
        Send(UnixSignal.Continue);
        return new Signalled(
            "SIGCONT", await StatesOnceAsync(state => state != 'T', cancel).ConfigureAwait(false), Where);
    }

    /// <summary>False when it is gone, or a process refused.</summary>
    public bool TrySend(int signal) => Ended is null && ErrorOf(signal) == 0;

    public NodeUse Sample()
    {
        if (_tree is not null)
        {
            var use = _tree.Sample();
            Looked();
            return use;
        }

        try
        {
            _process.Refresh();
            return new NodeUse(_process.TotalProcessorTime.TotalSeconds, _process.WorkingSet64);
        }
        catch (InvalidOperationException)
        {
            return default;
        }
    }

    /// <summary>Kills what still lives.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await (Ended is null ? SignalAsync(orderly: false, CancellationToken.None) : Task.CompletedTask)
                .ConfigureAwait(false);
            await Exit.WaitAsync(ExitTimeout).ConfigureAwait(false);
            _process.Dispose();
        }
        catch (Exception e) when (e is NodeControlException or InvalidOperationException or TimeoutException)
        {
            // Gone between the question and the act, or the system does not let go of it.
        }
    }

    private async Task<NodeEnd> WatchAsync(Task log)
    {
        await _process.WaitForExitAsync(CancellationToken.None).ConfigureAwait(false);
        await log.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        int? code = _process.ExitCode;
        if (!_isEnding && _tree is { IsAlive: true })
        {
            // A launcher that succeeded has left a daemon, which is the node now. What a server that failed
            // has left would only hold its ports and files.
            if (code == 0)
            {
                (code, _daemon) = (null, _tree.Look() is [var first, ..] ? first.Pid : 0);
            }
            else
            {
                _ = _tree.Signal(UnixSignal.Kill);
            }

            Looked();
        }

        return await GoneAsync(code).ConfigureAwait(false);
    }

    private async Task<NodeEnd> GoneAsync(int? code)
    {
        while (_tree?.IsAlive ?? !_process.HasExited)
        {
            await Task.Delay(ExitPoll).ConfigureAwait(false);
        }

        // The kernel tells only how many it has killed, not which.
        var isOutOfMemory = code == NodeEnd.Killed && !_isEnding && OomKiller.Kills() > _oomKillsBefore;
        var isKilledOnWindows = code == NodeEnd.KilledOnWindows && _isEnding;
        Ended = new NodeEnd(code) { OutOfMemory = isOutOfMemory, IsKilledOnWindows = isKilledOnWindows }
            .After(_interference?.Invoke());
        Looked();
        return Ended;
    }

    private async Task<string> StatesOnceAsync(Func<char, bool> isReached, CancellationToken cancel)
    {
        for (var begun = Stopwatch.GetTimestamp(); ; await Task.Delay(1, cancel).ConfigureAwait(false))
        {
            if (States is var states
                && (states.All(isReached) || Stopwatch.GetElapsedTime(begun) > PauseTimeout))
            {
                Looked();
                return states;
            }
        }
    }

    private void Send(int signal)
    {
        if (HostOs.Current.WhyNot(OsFeature.Pause) is { } refusal)
        {
            throw new NodeControlException(refusal);
        }

        if (ErrorOf(signal) is not 0 and var error)
        {
            throw new NodeControlException(
                FormattableString.Invariant($"signal {signal} to {Name} was refused (errno {error})"));
        }
    }

    private void SignalPausedDescendants(int signal)
    {
        foreach (var pid in _pausedDescendants)
        {
            _ = UnixSignal.TrySend(pid, signal, out _);
        }
    }

    private int ErrorOf(int signal) => _tree?.Signal(signal)
        ?? (_process.HasExited || UnixSignal.TrySend(Pid, signal, out var error) ? 0 : error);

    private async Task PumpLogAsync()
    {
        await using var file = new FileStream(_logFile, FileMode.Append, FileAccess.Write, FileShare.ReadWrite, 0);
        var log = Stream.Synchronized(file);
        await Task.WhenAll(
            BlockingPipe.CopyAsync(_process.StandardOutput.BaseStream, log),
            BlockingPipe.CopyAsync(_process.StandardError.BaseStream, log)).ConfigureAwait(false);
    }
}

/// <summary>
/// The state letters of a node's processes after a signal; empty where the system does not tell.
/// </summary>
internal sealed record Signalled(string Signal, string States, string Where) : FaultEvidence
{
    protected override FormattableString Words => States.Length == 0 ? $"{Signal} sent{AfterComma(Where)}"
        : (FormattableString)$"process state {Letters}{Stopped}{Count}{AfterComma(Where)}";

    private string Letters => string.Join('/', States.Distinct());

    private string Stopped => States.All(state => state == 'T') ? " (stopped)" : "";

    private string Count => States.Length > 1 ? FormattableString.Invariant($" of {States.Length} processes") : "";
}
