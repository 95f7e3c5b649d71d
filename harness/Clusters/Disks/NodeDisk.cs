using Testbed.Harness.Clusters.DiskModel;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>
/// Tracks a node's disk state across restarts, since unsynced data stays unsynced after a kill. A tracking error is
/// recorded in <see cref="Doubt"/> and does not stop the node. Thread-safe.
/// </summary>
internal sealed class NodeDisk : IDisposable
{
    private readonly Lock _lock = new();
    private TrackedTree? _tree;

    // Null before the node starts, and after tracking has failed.
    private DurableState? _state;

    /// <summary>
    /// The reason why the harness cannot determine which data is durable, or null if it can. Messages prefix this text
    /// with the node's name.
    /// </summary>
    public string? Doubt { get; private set; }

    /// <summary>
    /// True if the node has written to its data directory, or <see cref="Inspect"/> found data there.
    /// </summary>
    public bool HasHeldData { get; private set; }

    /// <summary>
    /// Starts or continues tracking a directory. Must be called before each node start. The contents of a newly tracked
    /// directory count as durable.
    /// </summary>
    public void Mount(string directory)
    {
        lock (_lock)
        {
            try
            {
                if (_tree is null || !_tree.IsAt(directory))
                {
                    Forget();
                    _tree = new TrackedTree(directory);
                    _state = new DurableState(_tree);
                }
            }
            catch (IOException e)
            {
                GiveUp(e);
            }
        }
    }

    /// <summary>Discards the model, so that the directory's contents at the next start count as durable.</summary>
    public void Forget()
    {
        lock (_lock)
        {
            _tree?.Dispose();
            _tree = null;
            _state = null;
            Doubt = null;
        }
    }

    public void GiveUp(Exception cause) => GiveUp($"has files that the harness cannot track ({cause.Message})");

    public void GiveUp(string doubt)
    {
        lock (_lock)
        {
            Doubt ??= doubt;
            _state = null;

            // Release the tracked files, because the harness may have run out of descriptors.
            _tree?.Files.Values.Where(file => file != _tree.Root).ToList().ForEach(_tree.Release);
        }
    }

    public void EndWriteOf(int thread) => Follow(state => state.EndWriteOf(thread));

    public void Hold(IReadOnlyList<DiskEvent> syncs) => Follow(state => syncs.ToList().ForEach(state.Hold));

    public void Apply(IReadOnlyList<DiskEvent> events) => Follow(state =>
    {
        foreach (var next in events)
        {
            HasHeldData |= next is { Action: DiskAction.Write or DiskAction.WriteThrough, Path: not null };
            state.Apply(next);
        }
    });

    /// <summary>
    /// Checks for conditions that invalidate the disk model but cannot be detected from a single system call.
    /// </summary>
    public void Inspect() => Follow(state =>
    {
        var doubt = state.FindDoubt();
        HasHeldData |= _tree!.Files.Values.Any(file => file.Contents is not null && Linux.Stat(file.Handle).Length > 0);
        if (doubt is not null)
        {
            GiveUp(doubt);
        }
    });

    /// <summary>
    /// Calls <see cref="DurableState.PowerOff"/>. If tracking has failed, changes nothing and returns null.
    /// </summary>
    public Rollback? PowerOff(bool isStrict, Func<bool> arrives)
    {
        lock (_lock)
        {
            Inspect();
            if (_state is null)
            {
                return null;
            }

            try
            {
                return _state.PowerOff(isStrict, arrives);
            }
            finally
            {
                Forget();
            }
        }
    }

    public void Dispose() => Forget();

    private void Follow(Action<DurableState> step)
    {
        lock (_lock)
        {
            try
            {
                if (_state is not null)
                {
                    step(_state);
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                GiveUp(e);
            }
            catch (InsufficientMemoryException)
            {
                GiveUp(FormattableString.Invariant(
                    $"maps or overwrites more than {DurableFile.MaxSavedMebibytes} MiB of a file; use fewer records"));
            }
        }
    }
}
