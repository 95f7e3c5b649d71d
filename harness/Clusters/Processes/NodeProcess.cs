using System.ComponentModel;
using System.Diagnostics;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Machine.Timing;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>
/// Controls a running program. On Linux, all operations also apply to its descendant processes. On other operating
/// systems, only kill and pause do.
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

    // Used only on systems other than Linux, where there is no process tree.
    private volatile IReadOnlyList<int> _pausedDescendants = [];

    /// <summary>Starts the program. Throws <see cref="ClusterStartException"/> on failure.</summary>
    /// <param name="logFile">The file that receives the program's output.</param>
    /// <param name="start">An optional replacement for <see cref="Process.Start(ProcessStartInfo)"/>.</param>
    /// <param name="interference">Called when the program exits, to set <see cref="NodeEnd.Interference"/>.</param>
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

    /// <summary>
    /// Adopts a process that an earlier harness invocation started. It is not a child process, so its exit code is
    /// unavailable.
    /// </summary>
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

    /// <summary>The id of the root process.</summary>
    public int Pid { get; }

    /// <summary>The start token of the root process. See <see cref="ProcessIdentity"/>.</summary>
    public string? StartToken { get; }

    public Task<NodeEnd> Exit { get; }

    public Stream Input => _process.StandardInput.BaseStream;

    /// <summary>The standard output of an embedded store. Other nodes write their output to their logs.</summary>
    public Stream Output => _process.StandardOutput.BaseStream;

    public ProcessTree? Tree => _tree;

    /// <summary>The program's exit status, or null while it is running.</summary>
    public NodeEnd? Ended { get; private set; }

    /// <summary>The exit status and the last log line, or null while the program is running.</summary>
    public string? LastWords => Ended is { } exit ? $"{exit}; its log ends with: {LastLogLine}" : null;

    /// <summary>
    /// Called after each scan of the process tree, before the program is terminated, and after it exits.
    /// </summary>
    public Action Looked { get; set; } = () => { };

    /// <summary>Closes the program's standard input. Set only for programs that exit at end of input.</summary>
    public Action? CloseInput { get; set; }

    public string StopRequest { get; private set; } = "SIGTERM";

    public string Where => FormattableString.Invariant($"pid {(_daemon == 0 ? Pid : _daemon)}");

    /// <summary>The processes that were alive at the last scan.</summary>
    public IEnumerable<(int Pid, string? StartToken)> Processes =>
        Ended is not null ? [] : _tree?.Known.Select(stat => (stat.Pid, (string?)stat.StartToken))
            ?? [(Pid, StartToken), .. _pausedDescendants.Select(pid => (pid, (string?)null))];

    /// <summary>The current state letter of each process, or empty if the OS does not report states.</summary>
    public string States => string.Concat(_tree?.Look().Select(stat => stat.State) ?? []);

    private string LastLogLine => LogTail.LastLine(_logFile, Ended?.Code);

    /// <summary>Returns true if the process belonged to this tree at the last scan.</summary>
    public bool Has(ProcessStat stat) =>
        _tree?.Known.Any(known => known.Pid == stat.Pid && known.Start == stat.Start) == true;

    public void Log(string line) => File.AppendAllLines(_logFile, [line]);

    public Task<string> LastLogLineAsync() => Task.FromResult(LastLogLine);

    public Task<string> LogTailAsync() => Task.FromResult(LogTail.Read(_logFile));

    public Task SignalAsync(bool orderly, CancellationToken cancel)
    {
        _isEnding = true;

        // Record the processes' shared memory segments before signalling, because a segment can only be matched to a
        // live process.
        Looked();
        if (_tree is null && (!orderly || (OperatingSystem.IsWindows() && !_hasInput)))
        {
            _process.Kill(entireProcessTree: true);
        }
        else if (OperatingSystem.IsWindows())
        {
            // Windows has no SIGTERM, so closing standard input tells the node to exit.
            StopRequest = EndOfInput;
            _process.StandardInput.Close();
        }
        else if (orderly && CloseInput is not null && _tree?.Look().Any(stat => stat.HandlesTerminate) == false)
        {
            // Without a handler, SIGTERM would kill the program before it could close its store.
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
                _pausedDescendants = await ProcessTree.DescendantsByPsAsync(Pid, cancel);
                SignalPausedDescendants(UnixSignal.Stop);
            }

            var states = await StatesOnceAsync(state => state == 'T', cancel);

            // A process in state D, such as one waiting for a vforked child, stops as soon as it leaves the kernel.
            return states.All(state => state is 'T' or 't' or 'D') ? new Signalled("SIGSTOP", states, Where)
                : throw new NodeControlException($"{Name} did not stop running after SIGSTOP");
        }
        catch when (HostOs.Current.Has(OsFeature.Pause))
        {
            // Resume here, because the executor does not heal a fault whose injection failed.
            _ = TrySend(UnixSignal.Continue);
            throw;
        }
    }

    public async Task<FaultEvidence> ResumeAsync(CancellationToken cancel)
    {
        SignalPausedDescendants(UnixSignal.Continue);
        _pausedDescendants = [];
        Send(UnixSignal.Continue);
        return new Signalled("SIGCONT", await StatesOnceAsync(state => state != 'T', cancel), Where);
    }

    /// <summary>Sends a signal. Returns false if the program has exited or the signal could not be sent.</summary>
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

    /// <summary>Kills any remaining processes.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await (Ended is null ? SignalAsync(orderly: false, CancellationToken.None) : Task.CompletedTask);
            await Exit.WaitAsync(ExitTimeout);
            _process.Dispose();
        }
        catch (Exception e) when (e is NodeControlException or InvalidOperationException or TimeoutException)
        {
            // The process exited just after the check, or the OS cannot kill it.
        }
    }

    private async Task<NodeEnd> WatchAsync(Task log)
    {
        await _process.WaitForExitAsync(CancellationToken.None);
        await log.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        int? code = _process.ExitCode;
        if (!_isEnding && _tree is { IsAlive: true })
        {
            // If the root process exited with code 0, assume that it daemonized and track the daemon instead. Otherwise
            // kill the remaining processes, which would keep ports and files open.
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

        return await GoneAsync(code);
    }

    private async Task<NodeEnd> GoneAsync(int? code)
    {
        await TimeProvider.System.PollAsync(ExitPoll, TimeSpan.MaxValue, CancellationToken.None)
            .UntilAsync(() => !_tree?.IsAlive ?? _process.HasExited);

        // The kernel reports only the number of OOM kills, not the victims.
        var isOutOfMemory = code == NodeEnd.Killed && !_isEnding && OomKiller.Kills() > _oomKillsBefore;
        var isKilledOnWindows = code == NodeEnd.KilledOnWindows && _isEnding;
        Ended = new NodeEnd(code) { OutOfMemory = isOutOfMemory, IsKilledOnWindows = isKilledOnWindows }
            .After(_interference?.Invoke());
        Looked();
        return Ended;
    }

    private async Task<string> StatesOnceAsync(Func<char, bool> isReached, CancellationToken cancel)
    {
        var states = await TimeProvider.System.PollAsync(TimeSpan.FromMilliseconds(1), PauseTimeout, cancel)
            .UntilAsync(() => Task.FromResult(States), read => read.All(isReached));
        Looked();
        return states;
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
                FormattableString.Invariant($"cannot send signal {signal} to {Name} (errno {error})"));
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
            BlockingPipe.CopyAsync(_process.StandardError.BaseStream, log));
    }
}

/// <summary>
/// Evidence that a signal was sent. <c>States</c> holds the resulting /proc state letter of each process, or is empty
/// if the OS does not report process states.
/// </summary>
internal sealed record Signalled(string Signal, string States, string Where) : FaultEvidence
{
    protected override FormattableString Words => States.Length == 0 ? $"{Signal} sent{AfterComma(Where)}"
        : (FormattableString)$"process state {Letters}{Stopped}{Count}{AfterComma(Where)}";

    private string Letters => string.Join('/', States.Distinct());

    private string Stopped => States.All(state => state == 'T') ? " (stopped)" : "";

    private string Count => States.Length > 1 ? FormattableString.Invariant($" of {States.Length} processes") : "";
}
