using System.Text.RegularExpressions;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Series.Comparing;

/// <summary>Identifies a store's description and binaries, so that a change to them can be noticed.</summary>
internal static partial class StoreIdentity
{
    /// <summary>Lists the programs and their libraries, each with the time of its last change.</summary>
    public static IEnumerable<string> FilesOf(SystemDescription system, string? nodeProgram, string? upgradeTo)
    {
        var here = Path.GetDirectoryName(system.Source.Path) ?? "";
        var description = system.Source.Expand();
        string?[] programs =
        [
            Path.Combine(AppContext.BaseDirectory, "Testbed.Engine.dll"), upgradeTo,
            system.Launcher.Program ?? nodeProgram ?? Path.Combine(NodeProgram.DirectoryOf("node"), "testbed-node.dll"),
            .. Paths().Matches(description).Select(path => Path.Combine(here, path.Groups["path"].Value)),
        ];
        return
        [
            .. from program in programs
               where File.Exists(program)
               let target = File.ResolveLinkTarget(program, returnFinalTarget: true)?.FullName ?? program
               from file in Directory.EnumerateFiles(Path.GetDirectoryName(Path.GetFullPath(target))!, "*.dll")
                   .Order(StringComparer.Ordinal).Append(target)
               select $"{file} {File.GetLastWriteTimeUtc(file).Ticks}",
        ];
    }

    /// <summary>
    /// Matches the words in a store description that may be file paths, such as a script passed to a program.
    /// </summary>
    [GeneratedRegex("""(\{here\}/)?(?<path>[^\s"'{}\\]+)""", RegexOptions.ExplicitCapture)]
    private static partial Regex Paths();
}
