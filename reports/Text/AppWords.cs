using Testbed.Results;

namespace Testbed.Reports.Text;

/// <summary>Puts the results of <c>--app</c> into words for verdicts, tables and charts.</summary>
public static class AppWords
{
    public static string Down(AppRecovery? recovery) => recovery switch
    {
        null => "",
        { IsBack: true } => Units.Nanos(recovery.DownNs),
        _ => "at least " + Units.Nanos(recovery.DownNs),
    };

    public static string Outcome(AppRecovery? recovery) => recovery?.Outcome switch
    {
        null => "",
        AppOutcome.WithDatabase => "with database",
        AppOutcome.Later => "later",
        AppOutcome.InPart => "IN PART",
        AppOutcome.NotBack => "NO",
        _ => "unknown",
    };

    /// <summary>Returns the words before a count of lost writes that is only a lower bound.</summary>
    public static string Bound(AppMetrics app) => app.IsLossExact ? "" : "at least ";

    /// <param name="isCutShort">True if failovers were left out because the application was not steady.</param>
    public static IEnumerable<Cause> Causes(AppMetrics app, bool isCutShort)
    {
        const string Unsteady = "the application was not serving steadily when the run ended";
        Cause? ofHealth = app.Health switch
        {
            AppHealth.Down => new(CauseKind.AppNotRecovered, "the application stayed down"),
            AppHealth.Partial => new(CauseKind.AppNotRecovered, "the application kept failing some requests"),
            AppHealth.Refusing => new(CauseKind.AppNotTested, $"the application could not be judged, because it {app.LastFailure}"),
            AppHealth.FailedBeforeFault =>
                new(CauseKind.AppNotTested, $"the application began to fail before any fault: it {app.LastFailure}"),
            _ when isCutShort => new(CauseKind.AppNotTested, "failovers were left out, because " + Unsteady),
            AppHealth.Unclear => new(CauseKind.NotShown, Unsteady + ", too soon to judge it"),
            _ when app.Recoveries.Any(each => !each.IsBack) =>
                new(CauseKind.NotShown, "the application's downtime could not be measured"),
            _ => null,
        };
        if (ofHealth is not null)
        {
            yield return ofHealth;
        }

        if (app.Losses is { Lost: > 0 } losses)
        {
            yield return new Cause(CauseKind.AppLostWrites,
                $"the application lost {Bound(app)}{Units.Count(losses.Lost, "write")}");
        }
    }
}
