using Testbed.Harness.Machine.Timing;
using Testbed.Results;

namespace Testbed.Harness.Load.App;

/// <summary>Reads the application's acknowledged writes back, with the read of <c>--app</c>.</summary>
internal sealed class AppReader(AppScript script, AppClient client, RunClock clock)
{
    public const int Concurrency = 4;

    private const int ControlReads = 3;
    private const int MaxPasses = 10;
    private const long RetryNanos = 400_000_000;

    /// <summary>The pause before a missing write is read again, since a replica or a queue may lag.</summary>
    private const long PauseNanos = 2_000_000_000;

    /// <summary>The reads end after this time without a clear answer. Rate limits often last a minute.</summary>
    private const long PatienceNanos = 10_000_000_000, LimitedPatienceNanos = 70_000_000_000;

    private AppRecordCheck? _check;
    private bool _hasGivenUp;

    /// <summary>
    /// Makes the control before any fault: the read must find written records, and miss invented ones. Returns why it
    /// cannot show a loss, or null.
    /// </summary>
    public async Task<string?> TryAsync(List<AppWrite> writes, CancellationToken cancel)
    {
        if (script.ReturnedPath is not null && writes.DistinctBy(each => each.Values.Returned).Count() < writes.Count)
        {
            return $"the application returns the same {script.ReturnedPath} for different writes";
        }

        var real = writes.TakeLast(ControlReads).Select(write => write.Values).ToList();
        var invented = real.Select(values => values with
        {
            Id = Guid.NewGuid(), Returned = AppRecordCheck.Invent(values.Returned, writes[0].Values.Returned),
        }).ToList();

        // A replica or a queue may need a moment to show a write.
        return await clock.PollAsync(RetryNanos, PatienceNanos, cancel)
            .UntilAsync(() => ControlAsync(real, invented, cancel), failure => failure is null);
    }

    public async Task<RecordState> LookUpAsync(AppValues values, CancellationToken cancel) =>
        _check!.Judge(await ReadAsync(values, cancel));

    /// <param name="isServing">False if the application is down, in which case a proxy may answer 404 for it.</param>
    public async Task<AppReadBack> ReadAllAsync(List<AppWrite> writes, bool isServing, CancellationToken cancel)
    {
        // A successor that lacks a write gives its number to a later one. Without a fresh value in the record, a read
        // would find that later write, so the earlier one counts as lost without a read.
        var withId = writes.FindAll(write => write.HasId);
        var distinct = _check!.ShowsFreshValue || script.ReturnedPath is null ? withId
            : [.. Enumerable.Reverse(withId).DistinctBy(write => write.Values.Returned).Reverse()];
        var unread = distinct;
        List<AppWrite> absent = [];
        for (var pass = 0; pass < MaxPasses && unread.Count + absent.Count > 0 && !_hasGivenUp; pass++)
        {
            await clock.DelayUntilAsync(clock.NowNanos + (pass == 0 ? 0 : PauseNanos), cancel);
            var before = (unread.Count, absent.Count);
            (unread, absent) = await PassAsync(unread, absent, cancel);
            if (pass > 0 && before == (unread.Count, absent.Count))
            {
                break;
            }
        }

        if (!isServing && unread.Count + absent.Count == distinct.Count)
        {
            unread = distinct;
            absent = [];
        }

        return new AppReadBack(writes, [.. absent.Concat(withId.Except(distinct)).OrderBy(write => write.Call)])
        {
            Unread = unread.Count + writes.Count - withId.Count,
            IsProven = _check.ShowsFreshValue || HaveUniqueIds(withId),
            AreIdsOurs = script.ReturnedPath is null,
        };
    }

    /// <summary>Returns true if no other record can have the id of one of these writes.</summary>
    private bool HaveUniqueIds(List<AppWrite> writes) => script.ReturnedPath is null
        ? writes.DistinctBy(write => script.ReadBack!.Text(write.Values)).Count() == writes.Count
        : writes.TrueForAll(write => AppRecordCheck.IsUnique(write.Values.Returned));

    private async Task<string?> ControlAsync(List<AppValues> real, List<AppValues> invented, CancellationToken cancel)
    {
        const string NotFound = "the read does not find a write that was just made: the application ";
        var written = await Task.WhenAll(real.Select(values => ReadPatientlyAsync(values, cancel)));
        if (written.Where(read => !AppRecordCheck.MayBeRecord(read)).ToList() is [var failed, ..])
        {
            return NotFound + failed.Answer.Words;
        }

        var missing = await Task.WhenAll(invented.Select(values => ReadPatientlyAsync(values, cancel)));
        if (missing.Where(read => read.Answer.Form is null).ToList() is [var unanswered, ..])
        {
            return "the read of an id that was never written failed: the application " + unanswered.Answer.Words;
        }

        var check = new AppRecordCheck(written, missing);
        if (missing.Any(read => check.Judge(read) == RecordState.Found))
        {
            return "the read gets the same answer for a write and for an id that was never written, so it cannot show "
                + "a loss: the application " + missing[0].Answer.Words;
        }

        _check = check;
        return null;
    }

    private async Task<ControlRead> ReadAsync(AppValues values, CancellationToken cancel) =>
        new(values, await client.SendAsync(script.ReadBack!, values, cancel));

    private async Task<(List<AppWrite> Unread, List<AppWrite> Absent)> PassAsync(
        List<AppWrite> unread, List<AppWrite> absent, CancellationToken cancel)
    {
        HashSet<AppWrite> found = [];
        HashSet<AppWrite> missed = [.. absent];
        var clearAt = clock.NowNanos;
        foreach (var batch in unread.Concat(absent).Chunk(Concurrency).TakeWhile(_ => !_hasGivenUp))
        {
            var reads = await Task.WhenAll(batch.Select(write => ReadPatientlyAsync(write.Values, cancel)));
            var states = Array.ConvertAll(reads, _check!.Judge);
            found.UnionWith(batch.Where((_, i) => states[i] == RecordState.Found));
            missed.UnionWith(batch.Where((_, i) => states[i] == RecordState.Absent));
            clearAt = states.Any(state => state != RecordState.Unread) ? clock.NowNanos : clearAt;
            _hasGivenUp = clock.NowNanos - clearAt >= PatienceNanos;
        }

        var rest = unread.Concat(absent).Except(found).ToLookup(missed.Contains);
        return ([.. rest[false]], [.. rest[true]]);
    }

    private Task<ControlRead> ReadPatientlyAsync(AppValues values, CancellationToken cancel) =>
        clock.PollAsync(RetryNanos, LimitedPatienceNanos, cancel)
            .UntilAsync(() => ReadAsync(values, cancel), read => read.Answer.Reply != AppReply.RateLimited);
}
