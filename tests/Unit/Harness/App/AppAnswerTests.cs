using Testbed.Results;

namespace Testbed.Tests.Unit.App;

/// <summary>Applications whose answers could give false comfort, or draw false blame.</summary>
[Slow]
public sealed class AppAnswerTests
{
    private const string Orders = "PUT http://app/orders/{{$guid}}\n###\nGET http://app/orders/{{$guid}}";

    public static TheoryData<string> Dialects => [.. Dialect.Misleading.Keys];

    [Theory]
    [MemberData(nameof(Dialects))]
    public void An_error_with_a_good_status_is_an_outage_and_is_quoted(string dialect)
    {
        using var shop = new Shop(new Pool(Stale.FailsForEver));
        shop.App.Dialect = Dialect.Misleading[dialect];

        var summary = shop.Run("POST http://app/orders", "--failovers=1", "--limit=app.outage < 1h").Summary;

        Assert.Equal((AppHealth.Down, 1), (summary.App!.Health, summary.ExitCode));
        Assert.Contains("read only", summary.App.LastFailure, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Dialects))]
    public void Losses_are_exact_although_other_clients_get_the_lost_numbers(string dialect)
    {
        foreach (var (lost, ofOthers) in new[] { (0, 30), (12, 0), (12, 5), (12, 30) })
        {
            using var shop = new Shop(new Pool(Stale.Replaced));
            shop.App.Dialect = Dialect.Misleading[dialect];
            shop.Elected = () => shop.App.Lose(lost, ofOthers);

            var summary = shop.Run(
                Numbered(shop.App.Dialect, "{{$guid}}"), "--failovers=1", "--limit=app.lost <= 0%").Summary;

            var app = summary.App!;
            Assert.Equal((lost, 0, true), (app.Losses!.Lost, app.Losses.NeverStored, app.IsLossExact));
            Assert.Equal(AppOutcome.WithDatabase, Assert.Single(app.Recoveries).Outcome);
            Assert.Equal(lost == 0, Assert.Single(summary.Limits).IsMet);
        }
    }

    [Fact]
    public void Without_a_fresh_value_in_the_record_no_limit_on_losses_is_met()
    {
        using var shop = new Shop(new Pool(Stale.Replaced));
        shop.Elected = () => shop.App.Lose(12, ofOthers: 30);

        var run = shop.Run(Numbered(Dialect.Plain, "same"), "--failovers=1", "--limit=app.lost <= 50%");

        Assert.Equal((false, 1), (run.Summary.App!.IsLossExact, run.Summary.ExitCode));
        Assert.DoesNotContain("are there", run.Text, StringComparison.Ordinal);
        Assert.Contains("losses may be higher", run.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_read_that_finds_an_invented_number_is_refused_before_any_fault()
    {
        using var shop = new Shop(new Pool(Stale.Replaced));
        shop.App.Dialect = Dialect.Plain with { Missing = id => Dialect.Plain.Found(id, "") };

        var run = shop.Run(Numbered(Dialect.Plain, "{{$guid}}"), "--failovers=1");

        Assert.Contains("never written", run.Summary.VerdictReason, StringComparison.Ordinal);
        Assert.DoesNotContain(run.Run.Faults, fault => fault.AppliedNs is not null);
    }

    [Fact]
    public void Writes_that_are_acknowledged_as_always_but_never_stored_are_an_outage()
    {
        using var shop = new Shop(new Pool(Stale.FailsForEver));
        shop.App.Dialect = Dialect.Plain with
        {
            Refused = id => Dialect.Plain.Written($"{id}"), Written = _ => Dialect.Plain.Written("1"),
        };

        var app = shop.Run(Orders, "--failovers=1").Summary.App!;

        Assert.Equal(AppOutcome.NotBack, Assert.Single(app.Recoveries).Outcome);
        Assert.InRange(app.Losses!.Lost, 100, long.MaxValue);
        Assert.InRange(app.Losses.NeverStored, app.Losses.Lost - 3, app.Losses.Lost);
    }

    [Theory]
    [InlineData(null, AppHealth.Steady, true)]
    [InlineData("saved", AppHealth.Down, false)]
    public void If_only_the_status_is_known_the_result_says_so_and_an_option_checks_the_text(
        string? expected, AppHealth health, bool isSaid)
    {
        using var shop = new Shop(new Pool(Stale.FailsForEver));
        shop.App.Dialect = Dialect.Plain with
        {
            Written = _ => AppClientTests.Response(200, "<html><p>saved"),
            Refused = _ => AppClientTests.Response(200, "<html><p>no"),
        };
        string[] options = expected is null ? [] : ["--app-expect=" + expected];

        var run = shop.Run("POST http://app/orders", ["--failovers=1", .. options]);

        Assert.Equal(health, run.Summary.App!.Health);
        Assert.Equal(isSaid, run.Text.Contains("Only the status", StringComparison.Ordinal));
        Assert.DoesNotContain("had no downtime", run.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void After_a_form_the_expected_text_is_looked_for_in_the_target_of_its_redirect()
    {
        using var shop = new Shop(new Pool(Stale.FailsForEver));
        shop.App.Dialect = Dialect.Plain with
        {
            Written = _ => AppClientTests.Response(302, "", "Location", "/?saved=1"),
            Refused = _ => AppClientTests.Response(302, "", "Location", "/?failed=1"),
        };

        var app = shop.Run("POST http://app/orders", "--failovers=1", "--app-expect=saved=1").Summary.App;

        Assert.Equal(AppHealth.Down, app?.Health);
    }

    [Theory]
    [InlineData(200, "https://app/ID")]
    [InlineData(200, "{\"code\": \"ID\"}")]
    [InlineData(302, "")]
    public void A_random_id_that_happens_to_have_no_digit_is_no_failure(int status, string body)
    {
        using var shop = new Shop(new Pool(Stale.Replaced));
        shop.App.Dialect = Dialect.Plain with
        {
            Written = number =>
            {
                var id = number is [_, _, '0' or '5'] ? "kqzvwm" : $"kq{number}zv";
                var text = body.Replace("ID", id, StringComparison.Ordinal);
                return AppClientTests.Response(status, text, "Location", "/orders/" + id);
            },
        };

        var app = shop.Run("POST http://app/orders", "--failovers=1").Summary.App!;

        Assert.Equal(AppOutcome.WithDatabase, Assert.Single(app.Recoveries).Outcome);
        Assert.Equal((AppHealth.Steady, 0), (app.Health, app.FailingShare));
    }

    [Fact]
    public void A_search_that_does_not_repeat_the_id_shows_a_loss_by_its_empty_list()
    {
        using var shop = new Shop(new Pool(Stale.Replaced));
        shop.App.Dialect = Dialect.Plain with
        {
            Found = (_, _) => AppClientTests.Response(200, "{\"results\": [{\"paid\": true}]}"),
            Missing = _ => AppClientTests.Response(200, "{\"results\": []}"),
        };
        shop.Elected = () => shop.App.Lose(12, ofOthers: 0);

        var app = shop.Run(Orders, "--failovers=1").Summary.App;

        Assert.Equal((12, true), (app?.Losses?.Lost, app?.IsLossExact));
    }

    [Fact]
    public void A_login_runs_once_and_its_token_and_cookie_are_kept_but_never_shown()
    {
        using var shop = new Shop(new Pool(Stale.FailsForEver));
        var logins = 0;
        shop.App.Dialect = Dialect.Plain with { Refused = _ => AppClientTests.Response(500, "no: a-token a-biscuit") };
        shop.App.Front = request => request switch
        {
            { RequestUri.AbsolutePath: "/login" } when ++logins > 0 =>
                AppClientTests.Response(200, "{\"token\": \"a-token\"}", "Set-Cookie", "sid=a-biscuit; Path=/"),
            _ when $"{request.Headers.Authorization} {request.Headers.NonValidated["Cookie"]}"
                == "Bearer a-token sid=a-biscuit" => null,
            _ => AppClientTests.Response(401, ""),
        };

        var run = shop.Run(
            "# @name a\nPOST http://app/login\n###\n"
                + "POST http://app/orders\nAuthorization: Bearer {{a.response.body.$.token}}",
            "--failovers=1");

        Assert.Equal((1, AppHealth.Down), (logins, run.Summary.App!.Health));
        Assert.DoesNotMatch("a-token|a-biscuit", run.Text);
    }

    [Theory]
    [InlineData(90, true, 4, 5)]
    [InlineData(200, true, 2, 2)]
    [InlineData(10, true, 20, 20)]
    [InlineData(400, false, 20, 20)]
    public void The_rate_falls_to_what_the_application_sustains(int millis, bool isSerial, int least, int most)
    {
        using var shop = new Shop(new Pool(Stale.Replaced, Millis: millis) { IsSerial = isSerial });

        var run = shop.Run(Orders, "--failovers=2");

        var app = run.Summary.App!;
        Assert.InRange(app.RequestsPerSecond!.Value, least, most);
        Assert.Equal([AppOutcome.WithDatabase, AppOutcome.WithDatabase], app.Recoveries.Select(each => each.Outcome));
        Assert.Equal(most < 20, run.Text.Contains("downtime is known to", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(90, "--app-rate=20", "falls behind at 20 requests a second")]
    [InlineData(900, "--seed=1", "serves only 1")]
    public void An_overloaded_application_gets_no_fault(int millis, string option, string words)
    {
        using var shop = new Shop(new Pool(Stale.Replaced, Millis: millis) { IsSerial = true });

        var run = shop.Run("POST http://app/orders", "--failovers=1", option);

        Assert.Equal(VerdictKind.Void, run.Summary.Verdict);
        Assert.Contains(words, run.Summary.VerdictReason, StringComparison.Ordinal);
        Assert.DoesNotContain(run.Run.Faults, fault => fault.AppliedNs is not null);
    }

    [Theory]
    [InlineData("kill", true)]
    [InlineData("pause", false)]
    public void A_pass_after_kills_alone_says_that_they_hide_a_stuck_pool(string fault, bool isSaid)
    {
        using var shop = new Shop(new Pool(Stale.Replaced));

        var run = shop.Run(Orders, "--failovers=1", "--failover-by=" + fault);

        Assert.Equal(VerdictKind.Valid, run.Summary.Verdict);
        Assert.Equal(isSaid, run.Text.Contains("to look for a stuck pool", StringComparison.Ordinal));
    }

    private static string Numbered(Dialect dialect, string body) =>
        $"# @name a\nPOST http://app/orders\n\n{body}\n###\nGET http://app/orders/{{{{a.response.{dialect.Id}}}}}";
}
