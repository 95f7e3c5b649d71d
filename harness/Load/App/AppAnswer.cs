using Testbed.Results;

namespace Testbed.Harness.Load.App;

/// <summary>The application's reaction to one request.</summary>
/// <param name="Reply">The reaction by the status alone. <see cref="AppSuccess"/> also judges the body.</param>
/// <param name="Lead">The beginning of <see cref="Words"/>.</param>
internal sealed record AppAnswer(AppReply Reply, string Lead, int Status = 0)
{
    /// <summary>
    /// The beginning of the body, or the target of a form's redirect. It may hold secrets, so only <see cref="Words"/>
    /// may be shown.
    /// </summary>
    public string Body { get; init; } = "";

    /// <summary>Null if there was no complete answer.</summary>
    public AnswerForm? Form { get; init; }

    /// <summary>Returns the body as it may be shown. That takes time, so it is done only on demand.</summary>
    public Func<string> Quote { get; init; } = () => "";

    /// <summary>The values of the answer that later requests use, by their path, such as <c>body.id</c>.</summary>
    public IReadOnlyDictionary<string, string> Values { get; init; } = new Dictionary<string, string>();

    /// <summary>The reaction as a predicate, as in <see cref="AppMetrics.LastFailure"/>.</summary>
    public string Words => Quote() is [_, ..] quote ? $"{Lead}: \"{quote}\"" : Lead;

    public bool IsOk => Reply == AppReply.Ok;
}
