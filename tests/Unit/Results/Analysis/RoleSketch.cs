using Testbed.Results;

namespace Testbed.Tests.Unit.Results;

/// <summary>
/// Builds timelines from text: a word for each second, with a letter for each node. The letters are P (primary),
/// r (replica), f (fenced), s (starting), d (down), z (paused) and - (no answer). A digit is a primary of that term.
/// </summary>
internal static class RoleSketch
{
    public const long Second = 1_000_000_000;

    /// <summary>A store such as Redis, in containers.</summary>
    public static RoleRules Unfenced { get; } = new()
    {
        HasOnePrimary = true, CommitsAlone = true, SeesNodes = true, KnowsAllMembers = true,
    };

    public static RoleTimeline Timeline(string sketch, Func<string, string>? identity = null)
    {
        var log = new RoleLog();
        foreach (var row in Rows(sketch))
        {
            var seen = new RoleSpan(row.Node, row.Seen.Role, row.TNs, row.TNs)
            {
                Term = row.Seen.Term, Identity = identity?.Invoke(row.Node) ?? "",
            };
            log.Add(seen, row.TNs);
        }

        return log.Timeline;
    }

    public static List<NodeRow> Rows(string sketch) =>
    [
        .. from sample in sketch.Split(' ').Index()
           from node in sample.Item.Index()
           select Row(sample.Index * Second, $"n{node.Index}", node.Item),
    ];

    private static NodeRow Row(long nanos, string node, char letter)
    {
        var state = letter switch { 'd' => "down", 'z' => "paused", '-' => "unknown", _ => "up" };
        var role = letter switch { 'P' or (>= '0' and <= '9') => "leader", 'r' => "follower", 'f' => "fenced", 's' => "starting", _ => "" };
        var row = new NodeRow(
            nanos, node, state, null, null, null, null, null, null, null, null, null, null, null, null, null, role);
        return char.IsAsciiDigit(letter) ? row with { Seen = row.Seen with { Term = letter - '0' } } : row;
    }
}
