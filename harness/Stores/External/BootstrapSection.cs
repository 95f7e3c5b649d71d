using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.External;

/// <summary>The steps that an operator takes to restart a cluster after all its nodes were down.</summary>
internal sealed record BootstrapSection : JsonSection
{
    [Key("Extra arguments for the node that starts first. The others wait until it is ready.")]
    public required IReadOnlyList<string> Arguments { get; init; }

    [Key(@"A command probe that reads a stopped node's log position into the group (?<found>\d+). The node with the highest position starts first.")]
    public Probe? Position { get; init; }

    public override void Check(JsonPart part) => part["position"]?.Refuse(
        Position!.Command.Count == 0 || !Position.Matches.GetGroupNames().Contains(Placeholders.Found),
        @"requires a 'command', and a 'matches' pattern that captures the position in (?<found>\d+)");
}
