using System.CommandLine;
using System.CommandLine.Invocation;
using Testbed.Harness.Cli.Sources;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Harness.Cli;

/// <summary>
/// Keeps an earlier report at the path of <c>--junit</c> from standing for a command that ends without a verdict. CI
/// servers reuse workspaces, and publish whichever file they find.
/// </summary>
internal sealed class JUnitFile(string path)
{
    private const string Suite = "harness run";

    /// <summary>Returns the file that a command is asked to write, even if its other options are invalid.</summary>
    public static JUnitFile? Of(ParseResult parse, CliContext context)
    {
        var command = parse.CommandResult.Command;
        var isHelp = parse.Action != command.Action && parse.Action is not (null or ParseErrorAction);
        if (isHelp || command is not CliCommand ours || !ours.Flags.Contains(Flags.JUnit))
        {
            return null;
        }

        var spec = OptionSources.Peek(parse, context, Flags.JUnit, Flags.DryRun);
        return spec.Get(Flags.JUnit) is { } path && !spec.Get(Flags.DryRun) ? new JUnitFile(path) : null;
    }

    /// <summary>Replaces an earlier report at once, because the harness may be killed at any time.</summary>
    public void Begin() => Write("the harness has not finished, or was killed", mayCreate: false);

    /// <summary>Records why there is no verdict. After a usage error, the path itself may be the mistake.</summary>
    public void Fail(int exitCode, string reason) => Write(reason, mayCreate: exitCode != ExitCodes.Usage);

    // The command's own error is more useful than that of a path which cannot be written.
    private void Write(string reason, bool mayCreate) => new DiskGuard().Try(() =>
    {
        if (IsReport() || (mayCreate && !Path.Exists(path)))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            OutputFilter.WriteFile(path, JUnitText.Render(Suite, [new JUnitCase(Suite, "verdict", 0, reason, null)]));
        }
    });

    private bool IsReport()
    {
        if (!UserTextFile.IsStored(path))
        {
            return false;
        }

        using var reader = new StreamReader(path);
        var start = new char[256];
        return start.AsSpan(0, reader.ReadBlock(start)).Contains("<testsuite", StringComparison.Ordinal);
    }
}
