using Testbed.Evaluation;
using Testbed.Harness.Machine.Timing;
using Testbed.Results;

namespace Testbed.Harness.Load.App;

/// <summary>
/// Tries the application before any fault: it logs in, finds a rate that the application sustains, and learns what a
/// success looks like. Its methods return why the run must not go on, or null.
/// </summary>
internal sealed class AppTrial(AppScript script, AppClient client, AppProber prober, RunClock clock)
{
    /// <summary>Below this rate, a pause between two requests would look like the end of an outage.</summary>
    public const int MinRate = 2;

    private const long PollNanos = 250_000_000;
    private const long PatienceNanos = 12_000_000_000;
    private const int MaxConcurrency = 32;
    private const int MinSuccesses = 8;

    /// <summary>The gain in throughput that shows that the application serves requests concurrently.</summary>
    private const double MinGain = 1.3;

    /// <summary>The index of the request from which the application has served at its rate.</summary>
    public int FirstCall { get; private set; }

    /// <param name="rate">The rate of <c>--app-rate</c>, or null to find one.</param>
    public async Task<string?> MakeAsync(int? rate, CancellationToken cancel)
    {
        foreach (var request in script.Preparations)
        {
            var answer = await AwaitAnswerAsync(() => client.PrepareAsync(request, cancel), cancel);
            if (!answer.IsOk)
            {
                return Failed("the request", request, answer.Words);
            }
        }

        var first = await AwaitAnswerAsync(() => prober.SendAsync(followsForm: true), cancel);
        if (!first.IsOk && first.Reply != AppReply.RateLimited)
        {
            return Failed("the request", script.Probe, first.Words);
        }

        if (first.IsOk && script.ReturnedPath is { } path && !first.Values.ContainsKey(path))
        {
            return $"the read needs the value at {path}, which is missing when the application {first.Words}";
        }

        if (rate is null && first.IsOk && await MeasureCapacityAsync(cancel) is { } capacity)
        {
            if (capacity < 1.5 * MinRate)
            {
                return $"the application serves only {Units.Three(capacity)} requests a second, "
                    + "which is too few to time an outage";
            }

            // At half of its capacity, the application clears the backlog of an outage as fast as it grew.
            rate = (int)Math.Clamp(capacity / 2, MinRate, AppLog.RequestsPerSecond);
        }

        prober.Start(rate ?? AppLog.RequestsPerSecond);
        return await AwaitSuccessesAsync(cancel);
    }

    private string Failed(string which, AppRequest request, string words) =>
        $"{which} {script.Describe(request)} failed: the application {words}";

    /// <summary>
    /// Repeats a request while the application may still be starting. A refused login is not repeated, since that
    /// could lock its account.
    /// </summary>
    private Task<AppAnswer> AwaitAnswerAsync(Func<Task<AppAnswer>> send, CancellationToken cancel) =>
        clock.PollAsync(PollNanos, PatienceNanos, cancel).UntilAsync(
            () => send().WaitAsync(cancel), answer => answer.Reply != AppReply.Failed || answer.Status is 400 or 422);

    /// <summary>
    /// Doubles the number of concurrent requests until that no longer raises the throughput, or it is twice the usual
    /// rate. Returns the requests per second, or null if failures or a rate limit prevented the measurement.
    /// </summary>
    private async Task<double?> MeasureCapacityAsync(CancellationToken cancel)
    {
        double best = 0;
        for (var count = 1; count <= MaxConcurrency && best < 2 * AppLog.RequestsPerSecond; count *= 2)
        {
            // A second try keeps one slow request from lowering the rate.
            var throughput = await ThroughputAsync(count, cancel);
            if (throughput <= MinGain * best)
            {
                throughput = Math.Max(throughput, await ThroughputAsync(count, cancel));
            }

            var hasGained = throughput > MinGain * best;
            best = Math.Max(best, throughput);
            if (!hasGained)
            {
                break;
            }
        }

        return best > 0 ? best : null;
    }

    /// <summary>Returns 0 if a request fails.</summary>
    private async Task<double> ThroughputAsync(int count, CancellationToken cancel)
    {
        var begun = clock.NowNanos;
        var answers = await Task.WhenAll(Enumerable.Range(0, count).Select(_ => prober.SendAsync())).WaitAsync(cancel);
        return answers.All(answer => answer.IsOk) ? count * 1e9 / Math.Max(1, clock.NowNanos - begun) : 0;
    }

    /// <summary>Waits until the requests have succeeded for a second, and often enough to show their form.</summary>
    private async Task<string?> AwaitSuccessesAsync(CancellationToken cancel)
    {
        var start = prober.FirstPacedCall;
        var wanted = Math.Max(MinSuccesses, prober.Rate);
        List<(int Index, AppCall Item)> answered = [];
        await foreach (var _ in clock.PollAsync(PollNanos, PatienceNanos, cancel))
        {
            answered = [.. prober.Calls().Index().Skip(start).Where(each => each.Item.Reply != AppReply.Pending)];
            var latest = answered.Where(each => each.Item.Reply != AppReply.RateLimited).TakeLast(wanted).ToList();
            if (latest.Count == wanted && latest.TrueForAll(each => each.Item.IsOk))
            {
                FirstCall = latest[0].Index;
                prober.Learn();
                return null;
            }

            if (latest.Count == wanted && latest.TrueForAll(each => each.Item.Reply == AppReply.Denied))
            {
                break;
            }
        }

        var failure = answered.FindLast(each => !each.Item.IsOk).Item.Words ?? "gives no answer";
        var which = prober.Calls().Exists(call => call.IsOk) ? "some requests" : "the request";
        return Failed(which, script.Probe, failure);
    }
}
