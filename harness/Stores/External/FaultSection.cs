using System.Text.RegularExpressions;
using Testbed.Faults;
using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.External;

/// <summary>The commands that inject and undo a fault on one node of an attached cluster.</summary>
internal sealed partial record FaultSection : JsonSection
{
    private static readonly FaultKind[] OnProcess =
        [FaultKinds.Kill, FaultKinds.Stop, FaultKinds.Restart, FaultKinds.Pause];

    private static readonly FaultKind[] Known = [.. OnProcess, FaultKinds.Partition, FaultKinds.Isolate];
    private static readonly string[] Shells = ["sh", "bash", "dash", "zsh"];

    [Key("The command that injects the fault into one node: a program and its arguments.")]
    public required IReadOnlyList<string> Inject { get; init; }

    [Key("The command that undoes the fault. Without one, the fault must clear on its own.")]
    public IReadOnlyList<string> Undo { get; init; } = [];

    [Key("A probe that succeeds only while the fault is active. By default, a failing readiness probe confirms the fault.")]
    public Probe? Evidence { get; init; }

    [Key("Set to false if the node stays available during the fault. Requires a custom fault name and an 'evidence' probe.")]
    public bool Away { get; init; } = true;

    public IEnumerable<IReadOnlyList<string>> Commands => [Inject, Undo, Evidence?.Command ?? []];

    public FaultKind KindOf(string name) =>
        Array.Find(OnProcess, kind => kind.Name == name) ?? FaultKinds.Described(name, Away);

    /// <summary>Returns true for a custom fault that needs no undo and has no probe, as a planned switchover.</summary>
    public bool MayBeSwitchover(string name) =>
        FaultKinds.FindReserved(name) is null && Undo.Count == 0 && Evidence is null;

    public static void CheckName(string name, JsonPart part) =>
        part.Refuse(!Name().IsMatch(name), "has an invalid name; use lowercase letters, digits and hyphens");

    /// <summary>Throws if this section is not valid for a fault with the given name.</summary>
    public void CheckAs(string name, JsonPart part)
    {
        var known = FaultKinds.FindReserved(name);
        CheckName(name, part);
        part.Refuse(known is not null && !Known.Contains(known),
            $"is a fault that only the harness can inject; use {string.Join<FaultKind>(", ", Known)} or a name of your own");
        part.Refuse(Inject.Count == 0, "requires a command in 'inject'");
        part.Refuse(!Away && (known is not null || Evidence is null),
            "can set 'away' to false only with a custom fault name and an 'evidence' probe");
        foreach (var words in Commands)
        {
            var script = words.SkipWhile(word => !Shells.Contains(Path.GetFileName(word)))
                .SkipWhile(word => !ScriptOption().IsMatch(word)).ElementAtOrDefault(1) ?? "";
            part.Refuse(Placeholders.Names(script).Any(),
                "has a placeholder in a shell script; pass it as an argument: [\"sh\", \"-c\", \"... $1\", \"sh\", \"{name}\"]");
        }
    }

    [GeneratedRegex("^[a-z][a-z0-9-]{0,31}$")]
    private static partial Regex Name();

    [GeneratedRegex("^-[a-z]*c$")]
    private static partial Regex ScriptOption();
}
