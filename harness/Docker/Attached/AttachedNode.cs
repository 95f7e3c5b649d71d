namespace Testbed.Harness.Docker.Attached;

/// <summary>Follows a user's container through its restarts, whether a fault or a restart policy causes them.</summary>
internal sealed class AttachedNode(Engine engine, UserContainer first)
{
    private readonly Lock _lock = new();
    private long _pid = first.State.Pid;

    public UserContainer First { get; } = first;

    public UserContainer Container { get; private set; } = first;

    /// <summary>The latest run of the container, which may have ended.</summary>
    public RunningContainer Running { get; private set; } = RunningContainer.Attach(engine, first.Details);

    /// <summary>The container's addresses when it last ran.</summary>
    public IReadOnlyList<string> Addresses { get; private set; } = first.Addresses;

    /// <summary>True from just before a fault ends the container until it has been started again.</summary>
    public bool IsHeldDown { get; set; }

    /// <summary>True if the container has exited without a fault.</summary>
    public bool HasExitedUnasked { get; private set; }

    public bool IsDown => !Container.IsRunning || Running.HasEnded;

    public async Task<UserContainer> RefreshAsync()
    {
        var wasHeld = IsHeldDown;
        var now = await UserContainer.InspectAsync(engine, First.Id);
        lock (_lock)
        {
            HasExitedUnasked |= !wasHeld && !IsHeldDown && now.State.Pid != _pid;
            if (now.IsRunning && now.State.Pid != _pid)
            {
                _pid = now.State.Pid;
                Running = RunningContainer.Attach(engine, now.Details);
                Addresses = now.Addresses;
            }

            return Container = now;
        }
    }
}
