using System.Text.RegularExpressions;
using Testbed.Faults;

namespace Testbed.Harness.Systems.External;

/// <summary>A fault of a cluster that runs already, as commands do it to one node.</summary>
internal sealed partial record FaultSection : JsonSection
{
    private static readonly FaultKind[] OnProcess =
        [FaultKinds.Kill, FaultKinds.Stop, FaultKinds.Restart, FaultKinds.Pause];

    private static readonly FaultKind[] Known = [.. OnProcess, FaultKinds.Partition, FaultKinds.Isolate];
    private static readonly string[] Shells = ["sh", "bash", "dash", "zsh"];

    [Key("A program and its arguments, which do the fault to one node.")]
    public required IReadOnlyList<string> Inject { get; init; }

    [Key("The command that undoes it. Without one it must pass by itself.")]
    public IReadOnlyList<string> Undo { get; init; } = [];

    [Key("A probe that succeeds only under the fault. Default: the node's readiness probe fails.")]
    public Probe? Evidence { get; init; }

    [Key("False: the cluster can count on the node meanwhile. For faults with a name of yours and evidence.")]
    public bool Away { get; init; } = true;

    public IEnumerable<IReadOnlyList<string>> Commands => [Inject, Undo, Evidence?.Command ?? []];

    public FaultKind KindOf(string name) =>
        Array.Find(OnProcess, kind => kind.Name == name) ?? FaultKinds.Described(name, Away);

    public static void CheckName(string name, JsonPart part) =>
        part.Refuse(!Name().IsMatch(name), "needs a name of small letters, digits and hyphens");

    /// <summary>Throws for one that cannot be used under its name.</summary>
    public void CheckAs(string name, JsonPart part)
    {
        var known = FaultKinds.Find(name);
        CheckName(name, part);
        part.Refuse(known is not null && !Known.Contains(known),
            $"is a fault that only the harness can do; use {string.Join<FaultKind>(", ", Known)} or a name of your own");
        part.Refuse(Inject.Count == 0, "needs a program in inject");
        part.Refuse(!Away && (known is not null || Evidence is null),
            "can have away: false only with a name of your own, and with a probe in evidence that shows it");
        foreach (var words in Commands)
        {
            var script = words.SkipWhile(word => !Shells.Contains(Path.GetFileName(word)))
                .SkipWhile(word => !ScriptOption().IsMatch(word)).ElementAtOrDefault(1) ?? "";
            part.Refuse(Placeholders.Names(script).Any(),
                "has a placeholder in the text for a shell; pass it as an argument: [\"sh\", \"-c\", \"... $1\", \"sh\", \"{name}\"]");
        }
    }

    [GeneratedRegex("^[a-z][a-z0-9-]{0,31}$")]
    private static partial Regex Name();

    [GeneratedRegex("^-[a-z]*c$")]
    private static partial Regex ScriptOption();
}
