using System.Text.RegularExpressions;

namespace Testbed.Harness.Attached.Containers;

/// <summary>Reads the command lines of a container's processes.</summary>
internal static partial class CommandLines
{
    public static string ProgramOf(string command) => command.Split(' ')[0].Split('/')[^1];

    /// <summary>Returns the last column of a row of <c>ps</c>. Podman before 5.3 does not split the columns.</summary>
    public static string In(IList<string> titles, IList<string> row)
    {
        if (row.Count > 1)
        {
            return row[^1];
        }

        var columns = titles.Sum(title => title.Split(' ', StringSplitOptions.RemoveEmptyEntries).Length);
        return row[0].Split(' ', Math.Max(columns, 1), StringSplitOptions.RemoveEmptyEntries).LastOrDefault("");
    }

    /// <summary>Removes QEMU or Rosetta, which run the programs of an image for another processor.</summary>
    public static string WithoutEmulator(string command)
    {
        if (Emulator().Match(command) is not { Success: true } emulator)
        {
            return command;
        }

        // The kernel may pass both the program's path and its name.
        var rest = command[emulator.Length..];
        return rest.Split(' ', 2) is [var path, var own] && ProgramOf(path) == ProgramOf(own) ? own : rest;
    }

    [GeneratedRegex(@"^(?:\S*/)?(?:qemu-[\w-]+|[\w-]+-binfmt-P|rosetta)(?: -\S+ \S+)* ")]
    private static partial Regex Emulator();
}
