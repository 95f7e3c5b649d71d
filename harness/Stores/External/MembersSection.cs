using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.External;

/// <summary>
/// The steps for membership changes. Each is sent to a running node. Placeholders such as {member_name} refer to the
/// member being changed.
/// </summary>
internal sealed record MembersSection : JsonSection
{
    [Key("Asks another node for the member's ID. The capture group (?<found>...) in 'matches' sets {found}. No match means that the node is not a member.")]
    public ClusterStep? Find { get; init; }

    [Key("Tells another node to remove the member.")]
    public ClusterStep? Remove { get; init; }

    [Key("Tells another node to add the member. Runs before the new member starts.")]
    public ClusterStep? Add { get; init; }

    [Key("Extra arguments for a joining node.")]
    public IReadOnlyList<string> Arguments { get; init; } = [];

    [Key("A request that is sent to the new member once it is ready.")]
    public ClusterStep? Join { get; init; }

    [Key("Tells the primary to hand over to the member.")]
    public ClusterStep? Transfer { get; init; }

    public override void Check(JsonPart part)
    {
        part["find"]?.Refuse(!Find!.Matches.GetGroupNames().Contains(Placeholders.Found),
            "requires a 'matches' pattern that captures the member's ID in (?<found>...)");
        part.Refuse(
            Find is null && new[] { Remove, Add, Join, Transfer }.SelectMany(step => step?.Texts ?? [])
                .SelectMany(Placeholders.Names).Contains(Placeholders.Found),
            "uses {found} but has no 'find' step");
    }
}
