namespace Testbed.Faults;

/// <content>Faults that send a signal to a node's process.</content>
public static partial class FaultKinds
{
    private const string PageCacheStays =
        "kill -9 leaves the operating system's page cache intact, so it does not test fsync.";

    public static FaultKind Kill { get; } = new()
    {
        Name = "kill",
        Does = "the process is killed; unwritten data is lost (all data at durability level `memory`)",
        Means = "SIGKILL",
        Evidence = "exit code 137",
        Undo = "the node is restarted; its startup time is recorded",
        Word = "killed",
        Fate = NodeFate.Ends,
        StopsAtOnce = true,
        Untested = PageCacheStays,
    };

    public static FaultKind Stop { get; } = new()
    {
        Name = "stop",
        Does = "the process shuts down gracefully",
        Means = "SIGTERM",
        Evidence = "exit code, shutdown time",
        Undo = "the node is restarted; its startup time is recorded",
        Word = "stopped",
        Fate = NodeFate.Ends,
        Untested = PageCacheStays,
    };

    public static FaultKind Pause { get; } = new()
    {
        Name = "pause",
        Does = "the process is suspended; its connections stay open, but it does not respond",
        Means = "SIGSTOP (not on Windows) or the cgroup freezer",
        Evidence = "process state T, or the container engine reports the pause",
        Undo = "SIGCONT, confirmed by the process state",
        Word = "paused",
        Fate = NodeFate.Silent,
    };

    public static FaultKind Restart { get; } = new()
    {
        Name = "restart",
        Does = "the process shuts down gracefully and is restarted immediately",
        Means = "SIGTERM",
        Evidence = "exit code, shutdown time",
        Undo = "the node is restarted; its startup time is recorded",
        Word = "restarted",
        Fate = NodeFate.Ends,
        EndsAtOnce = true,
        Untested = PageCacheStays,
    };

    /// <summary>Applies only to a user's Pods, so it is not in <see cref="All"/>.</summary>
    public static FaultKind Delete { get; } = new()
    {
        Name = "delete",
        Does = "the Pod shuts down within its grace period, as in a drain or an upgrade",
        Means = "the Kubernetes API",
        Evidence = "the API server accepts the deletion",
        Undo = "the Pod's controller replaces it",
        Word = "deleted",
        Fate = NodeFate.Ends,
        EndsAtOnce = true,
    };

    private static FaultKind[] OnNodes => [Kill, Stop, Pause, Restart];
}
