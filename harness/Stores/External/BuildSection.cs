using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.External;

internal sealed record BuildSection : JsonSection
{
    [Key("A program and its arguments, or a list of such commands. They run in the root of a fresh checkout.")]
    public IReadOnlyList<IReadOnlyList<string>> Command { get; init; } = [];

    [Key("The node executable that the build produces, relative to the root of the checkout.")]
    public required string Program { get; init; }

    [Key("For 'exec' clients: the client executable that the build produces, relative to the root of the checkout. It replaces client.program.")]
    public string? Client { get; init; }

    /// <summary>Returns the client in the checkout that holds a program, or null if it has none.</summary>
    public string? ClientBeside(string? program)
    {
        var inside = Path.DirectorySeparatorChar + Path.GetRelativePath(".", Program);
        if (Client is null || program is null || !program.EndsWith(inside, StringComparison.Ordinal))
        {
            return null;
        }

        var client = Path.GetFullPath(Path.Join(program[..^inside.Length], Client));
        return File.Exists(client) ? client : null;
    }

    public override void Check(JsonPart part)
    {
        part["command"]?.Refuse(Command.Any(command => command.Count == 0), "must not contain an empty command");
        const string remedy = "must be inside the checkout: use a path such as bin/mystore, without placeholders";
        part["program"]!.Refuse(IsOutside(Program), remedy);
        part["client"]?.Refuse(Client is not null && IsOutside(Client), remedy);
    }

    /// <summary>Such a file would be the same for both sides, so a gate would always pass.</summary>
    private static bool IsOutside(string path) =>
        Path.IsPathRooted(path) || path.Split('/', '\\').Contains("..") || Placeholders.Names(path).Any();
}
