using Testbed.Faults;
using Testbed.Harness.Clusters.Disks;
using Testbed.Injectors;
using static System.FormattableString;

namespace Testbed.Harness.Clusters.Providers;

/// <summary>Kills a node and corrupts its files. Healing the fault restarts the node.</summary>
internal sealed class CorruptFault(Cluster cluster)
{
    private const int MaxNames = 8;

    public FaultProvider Provider =>
        new(FaultKinds.Corrupt, InjectAsync, (_, node, cancel) => cluster[node].EnsureRunningAsync(cancel))
        {
            Prepare = launch => launch with { DataHere = true },
        };

    private async Task<FaultEvidence> InjectAsync(PlannedFault fault, int index, CancellationToken cancel)
    {
        var (how, node, isKilled) = (fault.Corruption!, cluster[index], false);

        // Skip files created from the store description. They are configuration, which a sidecar may be using.
        using var files = new NodeFiles(cluster.Site.Nodes[index].DataHere, node.Recipe.Files.Keys);
        try
        {
            if (how.Form == CorruptionForm.Older)
            {
                await KeepAsync(node, files, how, cancel);
            }

            var killed = await node.KillAsync(cancel);
            isKilled = true;

            // The corruption counts as durable, so a later power failure must not undo it.
            cluster.Launch.Watches.ElementAtOrDefault(index)?.Disk?.Forget();
            var random = new FaultRandom(cluster.Options.Seed + ((ulong)fault.Id << 48));
            var damages = await Task.Run(
                () => how.Form == CorruptionForm.Older ? files.PutBack(how.Files) : files.Damage(how, random), cancel);
            return damages.Count > 0 ? new FilesDamaged(how, damages).Then(killed)
                : throw new IOException(WhyNone(how, files));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _ = isKilled ? await node.EnsureRunningAsync(cancel) : null;
            throw new NodeControlException($"cannot corrupt the files of {node.Name}: {e.Message}");
        }
    }

    /// <summary>
    /// Pauses the node to take a crash-consistent copy of its files, then lets it run so that the copy becomes stale.
    /// </summary>
    private async Task KeepAsync(ClusterNode node, NodeFiles files, Corruption how, CancellationToken cancel)
    {
        _ = await node.PauseAsync(cancel);
        try
        {
            await Task.Run(() => files.Keep(how.Files), cancel);
        }
        finally
        {
            _ = await node.ResumeAsync(cancel);
        }

        await Task.Delay(TimeSpan.FromMicroseconds(how.Amount / 1e3), cluster.Options.Time, cancel);
    }

    private static string WhyNone(Corruption how, NodeFiles files) =>
        files.List(null) is not { Count: > 0 } all ? "its data directory contains no files"
        : files.List(how.Files).Count == 0 ? $"no file matches {how.Files}; available files: {Few(all, MaxNames)}"
        : how.Form == CorruptionForm.Older ? $"no file has changed in {FaultAmounts.TimeText(how.Amount)}"
        : "no file contains data";

    internal static string Few(IReadOnlyList<string> all, int max) =>
        string.Join(", ", all.Take(max)) + (all.Count > max ? Invariant($" and {all.Count - max} more") : "");
}

internal sealed record FilesDamaged(Corruption How, IReadOnlyList<FileDamage> Damages) : FaultEvidence
{
    private const int MaxPlaces = 16;

    protected override FormattableString Words => $"{Verb} {CorruptFault.Few([.. Damages.Select(Place)], MaxPlaces)}";

    private string Verb => How.Form switch
    {
        CorruptionForm.Bits => "flipped",
        CorruptionForm.Remove => "removed",
        CorruptionForm.Older => $"undid {FaultAmounts.TimeText(How.Amount)} of writes to",
        _ => "truncated",
    };

    private string Place(FileDamage damage, int place) => How.Form switch
    {
        CorruptionForm.Bits => (place > 0 && Damages[place - 1].File == damage.File ? "" : $"in {damage.File} ")
            + Invariant($"bit {damage.Bit} at offset {damage.Offset}"),
        CorruptionForm.Remove => damage.File,
        CorruptionForm.Older => Invariant($"{damage.File} from offset {damage.Offset}"),
        _ => Invariant($"{damage.File} at offset {damage.Offset}"),
    };
}
