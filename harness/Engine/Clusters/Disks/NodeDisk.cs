using Testbed.Harness.Clusters.Disks.Model;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>
/// The disk of a node through all its lives: a kill leaves unsynced data unsynced. Whatever goes wrong in following
/// the node becomes a <see cref="Doubt"/>, and the node runs on. From any thread.
/// </summary>
internal sealed class NodeDisk : IDisposable
{
    private readonly Lock _lock = new();
    private TrackedTree? _tree;

    // Null before a start, and after a doubt.
    private DurableState? _state;

    /// <summary>Why it is not known what is durable, as a clause after the node's name; null: it is known.</summary>
    public string? Doubt { get; private set; }

    /// <summary>The node has written to its data directory, or <see cref="Inspect"/> has found data there.</summary>
    public bool HasHeldData { get; private set; }

    /// <summary>To be called before each start. All is durable in a directory that is new to this disk.</summary>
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

    /// <summary>Whatever the directory holds at the next start is durable.</summary>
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

            // The cause may be that descriptors have run out.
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

    /// <summary>Looks for causes of doubt that no single event shows.</summary>
    public void Inspect() => Follow(state =>
    {
        var doubt = state.FindDoubt();
        HasHeldData |= _tree!.Files.Values.Any(file => file.Contents is not null && Linux.Stat(file.Handle).Length > 0);
        if (doubt is not null)
        {
            GiveUp(doubt);
        }
    });

    /// <summary>See <see cref="DurableState.PowerOff"/>. After a doubt it changes nothing, and returns null.</summary>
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
