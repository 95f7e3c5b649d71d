using System.CommandLine;
using Testbed.Harness.Runs.Specs;

namespace Testbed.Harness.Cli;

/// <summary><c>--certificates</c> for commands that speak with a cluster whose addresses are given.</summary>
internal static class TlsOptions
{
    public static Option<string?> CreateCertificates() =>
        Values.Text(Flags.Certificates.Name, "DIR", Flags.Certificates.Help);

    /// <summary>The directory that was typed, whole; null: none.</summary>
    public static string? DirectoryPath(ParseResult parse, Option<string?> option, CliContext context) =>
        parse.GetValue(option) is { } directory ? Path.GetFullPath(directory, context.DirectoryPath) : null;
}
