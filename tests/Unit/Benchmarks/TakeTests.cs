using System.Diagnostics;
using Testbed.Tests.Unit.Architecture;

namespace Testbed.Tests.Unit.Benchmarks;

/// <summary>
/// <c>take.sh</c> puts what benchmarks print into docs/design/benchmarks.md. They take minutes, so scripts that
/// print at once stand in their place.
/// </summary>
[Slow]
public sealed class TakeTests : IDisposable
{
    private const string Before = "Taken long ago.";
    private const string OldFigures = "    old figures";

    private const string Dotnet = """
        case "$*" in
          *machine) printf 'load  0\n\na machine\n' ;;
          *adapters) printf 'load  0\n\nresp get 2\nresp put 1\n' ;;
          *links) [ -z "${FAILS-}" ] || exit 1; printf 'load  0\n\ncode  GB/s\na        1\n' ;;
        esac
        """;

    private const string Adapters = """
            dotnet run -c Release --project tests/Benchmarks -- adapters

            resp get 2
        """;

    private const string Links = """
            dotnet run -c Release --project tests/Benchmarks -- links

            code  GB/s
            a        1
        """;

    private static readonly string Script =
        Path.Combine(ProjectReferenceTests.Root, "tests", "Benchmarks", "take.sh");

    private readonly string _directory = Directory.CreateTempSubdirectory("testbed-take-").FullName;

    public TakeTests()
    {
        Write("tests/Benchmarks/take.sh", File.ReadAllText(Script));
        Write("docs/design/benchmarks.md", Page(Before, OldFigures, OldFigures));
        Write("tests/Benchmarks/README.md", "<!-- take isal -->\n\n<!-- end -->\n");
        WriteProgram("bin/dotnet", Dotnet);
        WriteProgram("bin/git", "[ \"$1\" != rev-parse ] || echo abc1234");
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Metrics_stand_in_their_section_and_what_all_share_at_the_top()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "take.sh needs Linux");
        var (code, said) = await TakeAsync("links");
        Assert.True(code == 0, said);
        var taken = Taken();
        Assert.EndsWith(" at commit abc1234, beside other work: a machine.", taken, StringComparison.Ordinal);
        Assert.Equal(Page(Before, OldFigures, $"{Links}\n\n{taken}"), Read("docs/design/benchmarks.md"));

        (code, said) = await TakeAsync("adapters links");
        Assert.True(code == 0, said);
        Assert.Equal(Page(Taken(), Adapters, Links), Read("docs/design/benchmarks.md"));
    }

    [Fact]
    public async Task A_command_that_fails_leaves_the_old_metrics()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "take.sh needs Linux");
        var (code, said) = await TakeAsync("links", fails: true);
        Assert.Equal(1, code);
        Assert.Contains("failed: links", said, StringComparison.Ordinal);
        Assert.Equal(Page(Before, OldFigures, OldFigures), Read("docs/design/benchmarks.md"));
    }

    [Fact]
    public async Task A_section_that_is_none_is_refused_with_the_names_of_all()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "take.sh needs Linux");
        var (code, said) = await TakeAsync("lynx");
        Assert.Equal(1, code);
        Assert.Equal("take: there is no section 'lynx'; choose from adapters links isal\n", said);
    }

    [Fact]
    public void Each_section_of_the_pages_is_taken_in_its_order()
    {
        string[] pages = ["docs/design/benchmarks.md", "tests/Benchmarks/README.md"];
        var lines = pages.SelectMany(page => File.ReadLines(Path.Combine(ProjectReferenceTests.Root, page)));
        Assert.Equal(Second(lines, "<!-- take ", 2), Second(File.ReadLines(Script), "take ", 1));

        static IEnumerable<string> Second(IEnumerable<string> all, string begin, int word) =>
            all.Where(line => line.StartsWith(begin, StringComparison.Ordinal))
                .Select(line => line.Split(' ')[word]);
    }

    private static string Page(string top, string adapters, string links) => $"""
        # Benchmarks

        <!-- taken -->

        {top}

        <!-- end -->

        <!-- take adapters -->

        {adapters}

        <!-- end -->

        Words between.

        <!-- take links -->

        {links}

        <!-- end -->

        """;

    private async Task<(int Code, string Said)> TakeAsync(string sections, bool fails = false)
    {
        string[] words = ["tests/Benchmarks/take.sh", "--anyway", .. sections.Split(' ')];
        var start = new ProcessStartInfo("bash", words)
        {
            WorkingDirectory = _directory, RedirectStandardOutput = true, RedirectStandardError = true,
        };
        start.Environment["PATH"] = $"{Path.Combine(_directory, "bin")}:{Environment.GetEnvironmentVariable("PATH")}";
        start.Environment["FAILS"] = fails ? "yes" : "";
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        var errors = await process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        return (process.ExitCode, await output + errors);
    }

    private string Taken() => Read("docs/design/benchmarks.md").Split('\n')
        .First(line => line.StartsWith("Taken on ", StringComparison.Ordinal));

    private string Read(string name) => File.ReadAllText(Path.Combine(_directory, name));

    private string Write(string name, string text)
    {
        var path = Path.Combine(_directory, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }

    private void WriteProgram(string name, string script)
    {
        var path = Write(name, $"#!/bin/sh\n{script}\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(
                path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }
}
