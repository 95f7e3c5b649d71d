using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.External;

internal sealed record BuildSection : JsonSection
{
    [Key("A program and its arguments, or a list of such commands. They run in the root of a fresh checkout.")]
    public IReadOnlyList<IReadOnlyList<string>> Command { get; init; } = [];

    [Key("The node executable that the build produces, relative to the root of the checkout.")]
    public required string Program { get; init; }

    public override void Check(JsonPart part)
    {
        part["command"]?.Refuse(Command.Any(command => command.Count == 0), "must not contain an empty command");

        // A program outside the checkout would be the same for the baseline and the candidate, so 'harness gate' would
        // always pass.
        part["program"]!.Refuse(
            Path.IsPathRooted(Program) || Program.Split('/', '\\').Contains("..") || Placeholders.Names(Program).Any(),
            "must be inside the checkout: use a path such as bin/mystore, without placeholders");
    }
}
