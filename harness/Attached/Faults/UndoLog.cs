using System.Collections.Concurrent;
using Testbed.Injectors;

namespace Testbed.Harness.Attached.Faults;

/// <summary>
/// The way to undo a fault on a user's store. It is stored before the fault is injected, so that <c>cluster prune</c>
/// finds it after the harness was killed. Methods throw <see cref="NodeControlException"/>.
/// </summary>
internal interface IUndoEntry
{
    /// <summary>The node or container, for messages.</summary>
    string Name { get; }

    /// <summary>The node's state under the fault, such as "killed".</summary>
    string Condition { get; }

    /// <summary>Tells the user what to do if the fault could not be undone.</summary>
    string Advice => "to try again: harness cluster prune";

    Task ApplyAsync();

    /// <summary>Deletes the stored entry.</summary>
    Task ForgetAsync();
}

/// <summary>The faults on a user's store that have not been undone yet.</summary>
/// <param name="warn">Receives a line for each fault that stays.</param>
internal sealed class UndoLog(Action<string> warn)
{
    private readonly ConcurrentDictionary<IUndoEntry, int> _faultOf = new();

    /// <summary>Receives a line for each fault that <see cref="TryUndoAsync(int?)"/> has undone.</summary>
    public Action<string> Tell { get; init; } = _ => { };

    /// <summary>True to undo all faults at once. A command that starts a node may wait for a quorum.</summary>
    public bool IsParallel { get; init; }

    public void Add(IUndoEntry entry, int fault = 0) => _faultOf[entry] = fault;

    public bool Has(int fault) => _faultOf.Values.Contains(fault);

    /// <summary>Undoes a fault, unless that has already succeeded. Throws if it fails.</summary>
    public async Task UndoAsync(int fault)
    {
        foreach (var entry in EntriesOf(fault))
        {
            await entry.ApplyAsync();
            await ForgetAsync(entry);
        }
    }

    public async Task ForgetAsync(IUndoEntry entry)
    {
        await entry.ForgetAsync();
        _faultOf.TryRemove(entry, out _);
    }

    /// <summary>
    /// Makes a last attempt to undo one fault, or all, and counts the entries. Those that fail stay stored.
    /// </summary>
    public async Task<(int Undone, int Left)> TryUndoAsync(int? fault = null)
    {
        List<Task<bool>> attempts = [];
        foreach (var entry in EntriesOf(fault))
        {
            attempts.Add(TryUndoAsync(entry));
            if (!IsParallel)
            {
                await attempts[^1];
            }
        }

        var undone = (await Task.WhenAll(attempts)).Count(isUndone => isUndone);
        return (undone, attempts.Count - undone);
    }

    private List<IUndoEntry> EntriesOf(int? fault) =>
        [.. _faultOf.Where(each => fault is null || each.Value == fault).Select(each => each.Key)];

    private async Task<bool> TryUndoAsync(IUndoEntry entry)
    {
        _faultOf.TryRemove(entry, out _);
        try
        {
            await entry.ApplyAsync();
            await entry.ForgetAsync();
            Tell($"undid a fault of {entry.Name}");
            return true;
        }
        catch (NodeControlException e)
        {
            warn($"{entry.Name} may still be {entry.Condition}: {e.Message}; {entry.Advice}");
            return false;
        }
    }
}
