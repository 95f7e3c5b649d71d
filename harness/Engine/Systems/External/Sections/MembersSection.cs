namespace Testbed.Harness.Systems.External;

/// <summary>Each probe goes to a node that runs; {member_name} and the like are of the one that it is about.</summary>
internal sealed record MembersSection : JsonSection
{
    [Key("Asks another node for the member. A group (?<found>...) of matches becomes {found}; no match: it is none.")]
    public ClusterStep? Find { get; init; }

    [Key("Tells another node to remove the member.")]
    public ClusterStep? Remove { get; init; }

    [Key("Tells another node to add the member, before it starts empty.")]
    public ClusterStep? Add { get; init; }

    [Key("Further arguments of a node that joins.")]
    public IReadOnlyList<string> Arguments { get; init; } = [];

    [Key("Goes to the new member itself once it is ready.")]
    public ClusterStep? Join { get; init; }

    [Key("Tells the leader to hand over to the member.")]
    public ClusterStep? Transfer { get; init; }

    public override void Check(JsonPart part)
    {
        part["find"]?.Refuse(!Find!.Matches.GetGroupNames().Contains(Placeholders.Found),
            "needs matches with a group (?<found>...) around the member's id");
        part.Refuse(
            Find is null && new[] { Remove, Add, Join, Transfer }.SelectMany(step => step?.Texts ?? [])
                .SelectMany(Placeholders.Names).Contains(Placeholders.Found),
            "uses {found} and has no find");
    }
}
