using System.Text;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Evaluation;
using Testbed.Harness.Machine.Timing;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Runs.Steps;

/// <summary>Deletes the records that a run wrote to a store that outlives the run.</summary>
internal sealed class CleanUp(LoadSource load, RunClock clock, long timeoutNanos)
{
    private const int KeysAtOnce = 64;
    private const int KeysPerBatch = 500;

    /// <summary>A batch may take this many times an operation's timeout.</summary>
    private const int BatchPatience = 10;

    private const int Attempts = 5;
    private const long PauseNanos = 500_000_000;
    private const string NoAnswer = "the store did not answer";

    private readonly TimeSpan _timeout = TimeSpan.FromMicroseconds(timeoutNanos / 1000);

    /// <summary>Processes one key. Returns the reason for a failure, or null on success.</summary>
    private delegate Task<string?> KeyStep(byte[] key);

    /// <summary>The message shown when the run leaves its records in the store.</summary>
    public string Left => $"the run leaves {Count} with {Prefix} in the store";

    /// <summary>An upper bound, because a write may have failed, and the workload may have deleted a key.</summary>
    private string Count => $"at most {Units.Count(load.Own.WrittenKeyCount, "key")}";

    private string Prefix => $"the prefix '{load.Own.Spec.KeyPrefix}'";

    /// <summary>Notes the outcome of the deletion, and the nodes that it may have missed. Needs the check.</summary>
    public static RunFindings AddNote(RunFindings found, Func<string, string> nameOf)
    {
        if (found.Deletion is not { } note)
        {
            return found;
        }

        var missed = string.Join(" and ", NodesApart(found).Select(nameOf).Distinct());
        note += missed.Length == 0 ? "" : $"; some may remain on {missed}, which the deletes may not reach";
        return found with { Notes = [.. found.Notes, note] };
    }

    /// <summary>
    /// Deletes each key that the run tried to write, by exact name, so that no other key is affected. The deletes are
    /// neither measured nor recorded in the history. Returns a message that describes the outcome.
    /// </summary>
    public async Task<string> DeleteAsync()
    {
        var done = $"the harness deleted the run's data, {Count} with {Prefix}";
        if (load.Client.AcceptsBatches && await TryBatchesAsync())
        {
            return done;
        }

        // Confirm the deletes by reading: a server that lacks the delete route also responds with "not found".
        return await ForAllKeysAsync(DeleteKeyAsync)
            ?? await ForAllKeysAsync(ConfirmAbsenceAsync)
            ?? done;
    }

    /// <summary>Returns the nodes that may hold keys which the primary lacks, or may not follow its deletes.</summary>
    private static IEnumerable<string> NodesApart(RunFindings found)
    {
        var state = found.FinalState ?? new FinalState(Leadership.Unknown, [], [], []);
        var rivals = state.Leadership == Leadership.TooManyPrimaries ? state.Primaries : [];
        var differing = found.Replicas is { State: ReplicaState.Differ } replicas ? replicas.Differences : [];

        // Without a comparison, only the rounds show whether an old primary follows, and whether it took lost writes.
        var deposed =
            from round in found.Failovers
            where found.Replicas is null or { State: ReplicaState.NotCompared }
            where round.Successor is not null && (round.RejoinedNs is null || found.Check!.Losses.Count > 0)
            select round.Primary;
        return
        [
            .. state.Detached, .. state.Down, .. state.Silent, .. rivals, .. differing.Select(each => each.Node),
            .. deposed.Except(state.Primaries),
        ];
    }

    /// <summary>Deletes many keys with each round trip. Returns false at the first failure.</summary>
    private async Task<bool> TryBatchesAsync()
    {
        var names = load.Own.Spec.CreateKeyFormat();
        foreach (var keys in load.Own.WrittenKeys.Chunk(KeysPerBatch))
        {
            KvEntry[] records = [.. keys.Select(key => new KvEntry(Encoding.ASCII.GetBytes(names.Text(key)), default))];
            var batch = new BatchWrite(RequestKind.Delete, records, BatchPatience * _timeout);
            var answer = await batch.SendAsync(load.Client);
            if (answer.Outcome != Outcome.Ok)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Returns a warning, or null if the step succeeded for every key.</summary>
    private async Task<string?> ForAllKeysAsync(KeyStep step)
    {
        var names = load.Own.Spec.CreateKeyFormat();
        var left = load.Own.WrittenKeyCount;
        string? why = null;
        foreach (var batch in load.Own.WrittenKeys.Chunk(KeysAtOnce))
        {
            var results = await Task.WhenAll(batch.Select(key => RepeatAsync(step, names.Text(key))));
            var failures = results.OfType<string>().ToList();
            left -= batch.Length - failures.Count;
            why ??= failures.FirstOrDefault();

            // Give up if a whole batch fails. Retrying every key could take hours.
            if (failures.Count == batch.Length)
            {
                break;
            }
        }

        return why is null ? null : $"WARNING: --clean-up could not delete up to {Units.Count(left)} of the run's keys with {Prefix}: {why}";
    }

    private async Task<string?> RepeatAsync(KeyStep step, string key)
    {
        for (var attempt = 1; ; attempt++)
        {
            var failure = await step(Encoding.ASCII.GetBytes(key));
            if (failure is null || attempt == Attempts)
            {
                return failure;
            }

            await clock.DelayUntilAsync(clock.NowNanos + PauseNanos, CancellationToken.None);
        }
    }

    private async Task<string?> DeleteKeyAsync(byte[] key)
    {
        var result = await load.Client.DeleteAsync(key, _timeout);
        return result.Outcome is Outcome.Ok or Outcome.NotFound ? null : result.Reason ?? NoAnswer;
    }

    private async Task<string?> ConfirmAbsenceAsync(byte[] key)
    {
        var result = await load.Client.GetAsync(key, _timeout);
        return result.Outcome switch
        {
            Outcome.NotFound => null,
            Outcome.Ok => "they can still be read after being deleted; check the client's delete operation",
            _ => $"the reads to verify the deletion failed ({result.Reason ?? NoAnswer})",
        };
    }
}
