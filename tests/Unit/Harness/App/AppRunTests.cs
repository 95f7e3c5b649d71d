using CsCheck;
using Testbed.Results;

namespace Testbed.Tests.Unit.App;

/// <summary>Whole runs in virtual time, beside an application. The store's elections take two seconds.</summary>
[Slow]
public sealed class AppRunTests
{
    private const long Second = 1_000_000_000;
    private const string Orders = "PUT http://app/orders/{{$guid}}\n###\nGET http://app/orders/{{$guid}}";
    private const string Numbered = "# @name a\nPOST http://app/orders\n###\nGET http://app/orders/{{a.response.body.*}}";

    private static readonly Gen<Pool> Pools = Gen.Select(
        Gen.Enum<Stale>(), Gen.Int[2, 10], Gen.Int[0, 3].Select(i => new[] { 2, 20, 150, 400 }[i]),
        Gen.Bool, Gen.Bool, Gen.Int[0, 9999],
        (stale, size, millis, hangs, isRandom, seed) => new Pool(stale, size, millis, hangs, isRandom) { Seed = seed });

    [Fact]
    public void Generated_pools_get_the_outcome_and_the_outage_that_their_logs_show() => Pools.Sample(pool =>
    {
        using var shop = new Shop(pool);

        var summary = shop.Run("POST http://app/orders", "--failovers=2").Summary;

        var recoveries = summary.App!.Recoveries;
        if (pool.Stale >= Stale.HangsForEver)
        {
            var expected = pool.Stale == Stale.SomeFailForEver ? AppOutcome.InPart : AppOutcome.NotBack;
            Assert.Equal((VerdictKind.Found, expected), (summary.Verdict, Assert.Single(recoveries).Outcome));
            Assert.Single(summary.Failovers!.Attempts);
            return;
        }

        Assert.Equal((VerdictKind.Valid, 2), (summary.Verdict, recoveries.Count));
        Assert.All(recoveries, each => Assert.True(each.IsBack));

        // Connections that fail once in a random order leave no single gap in the log.
        if (pool is not { Stale: Stale.FailsOnce, IsRandom: true })
        {
            var gaps = shop.App.Log.Zip(shop.App.Log.Skip(1), (one, next) => next - one).Where(gap => gap > Second);
            var expected = pool.Stale == Stale.ReplacedLate ? AppOutcome.Later : AppOutcome.WithDatabase;
            Assert.All(gaps.Zip(recoveries), pair => Assert.InRange(pair.Second.DownNs - pair.First, -3e8, 3e8));
            Assert.All(recoveries, each => Assert.Equal(expected, each.Outcome));
        }
    }, iter: 24, threads: 1);

    [Fact]
    public void An_application_with_stray_failures_is_not_accused() => Pools.Sample(pool =>
    {
        using var shop = new Shop(pool with { Stale = Stale.Replaced, Stray = 0.005 * (1 + (pool.Seed % 4)) });

        var summary = shop.Run(Orders, "--failovers=2").Summary;

        Assert.Equal((VerdictKind.Valid, 2), (summary.Verdict, summary.Failovers!.Completed.Count));
        Assert.Equal(0, summary.App!.Losses!.Lost);
    }, iter: 8, threads: 1);

    [Fact]
    public void A_stuck_application_leads_the_first_line_and_misses_its_limit()
    {
        using var shop = new Shop(new Pool(Stale.FailsForEver));

        var run = shop.Run("POST http://app/orders", "--failovers=3", "--limit=app.outage < 1h");

        Assert.Matches(
            @"^FOUND, LIMIT MISSED  The application did not recover from failover 1, although the database was back after "
            + @"2\.\d+ s\. It still answers 500: ""read only""\..* were not checked for losses", run.Text.ReplaceLineEndings(" "));
        var row = Assert.Single(CsvRows.Read<FailoverRow>(RunDirectory.Open(run.DirectoryPath).FailoversPath));
        Assert.Equal(("not_back", 1), (row.AppOutcome, run.Summary.ExitCode));
        Assert.InRange(row.AppDownNs!.Value / Second, 30, 50);
    }

    [Theory]
    [InlineData(Orders)]
    [InlineData(Numbered)]
    public void Lost_orders_are_counted_even_if_their_numbers_are_given_out_again(string file)
    {
        using var shop = new Shop(new Pool(Stale.Replaced));
        shop.Elected = () => shop.App.Orders.RemoveRange(shop.App.Orders.Count - 12, 12);

        var run = shop.Run(file, "--failovers=1", "--limit=app.lost <= 0%", "--limit=app.outage < 3s");

        Assert.Contains("12 orders that were answered with 201 are gone", run.Text, StringComparison.Ordinal);
        Assert.Equal(VerdictKind.Found, run.Summary.Verdict);
        Assert.Equal([false, true], run.Summary.Limits.Select(limit => limit.IsMet));
    }

    [Fact]
    public void Orders_behind_a_proxy_that_answers_404_for_a_dead_application_are_unread_and_not_lost()
    {
        using var shop = new Shop(new Pool(Stale.Replaced));
        shop.Elected = () => shop.App.Gate = _ => 404;

        var losses = shop.Run(Orders, "--failovers=1").Summary.App!.Losses!;

        Assert.Equal((0, losses.Acknowledged), (losses.Lost, losses.Unread));
    }

    [Theory]
    [InlineData(0, 500, "the application answers 500", 0)]
    [InlineData(0, 401, "wrong or expired", 0)]
    [InlineData(4, 500, "began to fail before any fault", 0)]
    [InlineData(4, 429, "a rate limit", 0)]
    [InlineData(8, 401, "wrong or expired", 1)]
    [InlineData(8, 429, "a rate limit", 1)]
    public void A_failure_that_no_fault_explains_stops_the_run_without_blame_or_secrets(
        int second, int status, string words, int faults)
    {
        using var shop = new Shop(new Pool(Stale.Replaced));
        shop.App.Gate = _ => shop.Time.Nanos >= second * Second ? status : null;

        var run = shop.Run("POST http://me:hunter2@app/orders?key=sesame", "--failovers=2");

        Assert.Equal(CauseKind.AppNotTested, Assert.Single(VerdictTable.Deciding(run.Summary.Causes)).Kind);
        Assert.Contains(words, run.Summary.VerdictReason, StringComparison.Ordinal);
        Assert.Equal(faults, run.Run.Faults.Count(fault => fault.AppliedNs is not null));
        Assert.All(Directory.EnumerateFiles(run.DirectoryPath, "*", SearchOption.AllDirectories),
            file => Assert.DoesNotMatch("hunter2|sesame|bWU6aHVudGVyMg", File.ReadAllText(file)));
    }

    [Fact]
    public void A_few_failures_shortly_before_a_fault_do_not_excuse_a_stuck_pool()
    {
        using var shop = new Shop(new Pool(Stale.FailsForEver));
        shop.App.Gate = _ => shop.Time.Nanos / Second == 5 && shop.Time.Nanos / (Second / 20) % 2 == 0 ? 500 : null;

        var app = shop.Run("POST http://app/orders", "--duration=8s", "--fault=kill:n0@5s for 3s").Summary.App!;

        Assert.Equal(AppOutcome.NotBack, app.RecoveryFrom(1)!.Outcome);
    }

    [Fact]
    public void A_rate_limit_that_lets_some_requests_pass_is_no_outage()
    {
        using var shop = new Shop(new Pool(Stale.Replaced));
        shop.App.Gate = _ => shop.Time.Nanos % Second > Second / 2 ? 429 : null;

        var summary = shop.Run(Orders, "--failovers=1").Summary;

        Assert.Equal(AppOutcome.WithDatabase, Assert.Single(summary.App!.Recoveries).Outcome);
        Assert.Equal((VerdictKind.Valid, 0, 0), (summary.Verdict, summary.App.Losses!.Lost, summary.App.Losses.Unread));
    }

    [Fact]
    public void A_second_request_that_finds_every_id_is_refused_before_any_fault()
    {
        using var shop = new Shop(new Pool(Stale.Replaced));
        shop.App.Gate = request => request.Method == HttpMethod.Get ? 200 : null;

        Assert.Contains("an id that was never written", shop.Run(Orders, "--failovers=1").Summary.VerdictReason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("POST", "ReplacedLate", "The application was down for 6.")]
    [InlineData("POST", "FailsForEver", "The application did not recover from the kill at 2.0 s")]
    [InlineData("GET", "FailsForEver", "The application had no downtime, but its request only reads")]
    public void A_scheduled_fault_is_followed_beyond_the_end_of_the_load(string method, string stale, string words)
    {
        using var shop = new Shop(new Pool(Enum.Parse<Stale>(stale)));

        var run = shop.Run(method + " http://app/orders", "--duration=7s", "--fault=kill:n0@2s for 3s");

        Assert.Contains(words, run.Text, StringComparison.Ordinal);
    }
}
