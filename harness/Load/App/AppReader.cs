using Testbed.Harness.Machine.Timing;
using Testbed.Results;

namespace Testbed.Harness.Load.App;

/// <summary>Reads the application's acknowledged writes back, with the second request of <c>--app</c>.</summary>
internal sealed class AppReader(AppScript script, AppClient client, RunClock clock)
{
    public const int Concurrency = 4;

    private const int MaxPasses = 10;
    private const int MaxNamedIds = 10;
    private const long RetryNanos = 400_000_000;

    /// <summary>The pause before a missing write is read again, since a replica or a queue may lag.</summary>
    private const long PauseNanos = 2_000_000_000;

    /// <summary>The reads end after this time without a clear answer. Rate limits often last a minute.</summary>
    private const long PatienceNanos = 10_000_000_000, LimitedPatienceNanos = 70_000_000_000;

    private bool _hasGivenUp;

    /// <summary>Tries the second request before any fault. Returns why it cannot show a loss, or null.</summary>
    public async Task<string?> TryAsync(List<AppWrite> writes, CancellationToken cancel)
    {
        if (!writes[^1].HasId)
        {
            return $"the application's answer has no value at {script.ReturnedPath}, which the second request needs";
        }

        if (script.ReturnedPath is not null && writes.DistinctBy(each => each.Values.Returned).Count() < writes.Count)
        {
            return $"the application returns the same {script.ReturnedPath} for different writes";
        }

        var answer = await clock.PollAsync(RetryNanos, PatienceNanos, cancel)
            .UntilAsync(() => ReadAsync(writes[^1].Values, cancel), IsFound);
        if (!IsFound(answer))
        {
            return $"the second request does not find a write that was just made: the application {answer.Words}";
        }

        var unwritten = writes[^1].Values with { Id = Guid.NewGuid() };
        return script.ReturnedPath is null && IsFound(await ReadAsync(unwritten, cancel))
            ? "the second request also succeeds for an id that was never written; it must answer 404, or an empty result"
            : null;
    }

    /// <param name="isServing">False if the application is down, in which case a proxy may answer 404 for it.</param>
    public async Task<AppLosses> ReadAllAsync(List<AppWrite> writes, bool isServing, CancellationToken cancel)
    {
        // A successor that lacks a write gives its number to a later one, so a read would find the wrong record.
        var withId = writes.FindAll(write => write.HasId);
        var distinct = withId.Select(write => write.Values)
            .DistinctBy(values => script.ReturnedPath is null ? values.Id.ToString() : values.Returned).ToList();
        var unread = distinct;
        List<AppValues> absent = [];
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

        var status = writes.CountBy(write => write.Status).MaxBy(each => each.Value).Key;
        var named = script.ReturnedPath is null ? absent.Take(MaxNamedIds) : [];
        return new AppLosses(
            writes.Count, status, Lost: absent.Count + withId.Count - distinct.Count,
            Unread: unread.Count + writes.Count - withId.Count, [.. named.Select(values => values.Id.ToString())]);
    }

    private static bool IsFound(AppAnswer answer) => answer is { Reply: AppReply.Ok, IsAbsent: false };

    private Task<AppAnswer> ReadAsync(AppValues values, CancellationToken cancel) =>
        client.SendAsync(script.ReadBack!, values, cancel);

    private async Task<(List<AppValues> Unread, List<AppValues> Absent)> PassAsync(
        List<AppValues> unread, List<AppValues> absent, CancellationToken cancel)
    {
        HashSet<AppValues> found = [];
        HashSet<AppValues> missed = [.. absent];
        var clearAt = clock.NowNanos;
        foreach (var batch in unread.Concat(absent).Chunk(Concurrency).TakeWhile(_ => !_hasGivenUp))
        {
            var answers = await Task.WhenAll(batch.Select(values => ReadPatientlyAsync(values, cancel)));
            found.UnionWith(batch.Where((_, i) => IsFound(answers[i])));
            missed.UnionWith(batch.Where((_, i) => answers[i].IsAbsent));
            clearAt = answers.Any(answer => answer.IsAbsent || IsFound(answer)) ? clock.NowNanos : clearAt;
            _hasGivenUp = clock.NowNanos - clearAt >= PatienceNanos;
        }

        var rest = unread.Concat(absent).Except(found).ToLookup(missed.Contains);
        return ([.. rest[false]], [.. rest[true]]);
    }

    private Task<AppAnswer> ReadPatientlyAsync(AppValues values, CancellationToken cancel) =>
        clock.PollAsync(RetryNanos, LimitedPatienceNanos, cancel)
            .UntilAsync(() => ReadAsync(values, cancel), answer => answer.Reply != AppReply.RateLimited);
}
