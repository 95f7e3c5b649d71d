using System.Collections.Concurrent;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.RegularExpressions;
using Testbed.Tests.Unit.Architecture;
using Xunit.v3;

[assembly: Testbed.Tests.Unit.Support.VerifyWording]

namespace Testbed.Tests.Unit.Support;

/// <summary>
/// Holds messages to one snapshot for each test class, so that a test asserts typed results and new wording is
/// accepted in one step. Each test compares its own part of the file, so it can run alone.
/// </summary>
internal static partial class Wording
{
    private const string CaseMark = "  > ";
    private const string LineMark = "    ";

    private static readonly ConcurrentDictionary<string, (string Source, List<string> Lines)> Said = [];

    private static readonly Lazy<ILookup<string, string>> Files = new(() => Directory
        .EnumerateFiles(Path.Combine(ProjectReferenceTests.Root, "tests", "Unit"), "*.verified.txt", SearchOption.AllDirectories)
        .ToLookup(file => Path.GetFileName(file)));

    public static void Hold(string? text, [CallerFilePath] string source = "")
    {
        var (_, lines) = Said.GetOrAdd(TestContext.Current.Test!.UniqueID, _ => (source, []));
        lines.AddRange((text ?? "(null)").TrimEnd('\n').Split('\n').Select(Scrubbed));
    }

    public static void Hold(IEnumerable<string?> texts, [CallerFilePath] string source = "") =>
        Hold(string.Join('\n', texts.DefaultIfEmpty("(none)")), source);

    /// <summary>Holds the first line of a text, or element of a page, that has a label.</summary>
    public static void HoldLine(string? text, string label, [CallerFilePath] string source = "") =>
        Hold(Break().Split(text!).First(line => line.Contains(label, StringComparison.Ordinal)).Trim(), source);

    internal static void Verify(MethodInfo method, IXunitTest test)
    {
        if (Said.TryRemove(test.UniqueID, out var said))
        {
            Compare(Path.Combine(Path.GetDirectoryName(said.Source)!, "Snapshots"), method, test, said.Lines);
        }
        else if (TestContext.Current.TestState?.Result == TestResult.Passed)
        {
            // A snapshot that still has lines of this test shows a Hold that is no longer reached.
            foreach (var file in Files.Value[method.ReflectedType!.Name + ".verified.txt"])
            {
                if (Read(file).Keys.Any(part => part.Test == method.Name && part.Case == CaseOf(test)))
                {
                    Compare(Path.GetDirectoryName(file)!, method, test, []);
                }
            }
        }
    }

    private static string CaseOf(IXunitTest test) => Scrubbed(string.Join(", ", test.TestMethodArguments.Select(Shown)));

    private static void Compare(string directory, MethodInfo method, IXunitTest test, List<string> held)
    {
        var type = method.ReflectedType!;
        var path = Path.Combine(directory, type.Name + ".verified.txt");
        var parts = Read(path);
        parts[(method.Name, CaseOf(test))] = held;
        var text = new StringBuilder();
        foreach (var cases in parts.Where(part => part.Value.Count > 0 && type.GetMethod(part.Key.Test) is not null)
            .OrderBy(part => part.Key.Test, StringComparer.Ordinal)
            .ThenBy(part => part.Key.Case, StringComparer.Ordinal).GroupBy(part => part.Key.Test))
        {
            text.Append(text.Length > 0 ? "\n" : "").Append(cases.Key).Append('\n');
            foreach (var ((_, arguments), lines) in cases)
            {
                text.Append(arguments.Length > 0 ? $"{CaseMark}{arguments}\n" : "")
                    .AppendJoin("", lines.Select(line => $"{LineMark}{line}\n"));
            }
        }

        if (SnapshotSettings.Accepts)
        {
            // Verify accepts by itself only a file that belongs to one test.
            Directory.CreateDirectory(directory);
            File.WriteAllText(path, text.ToString(), Encoding.UTF8);
        }

        var settings = new VerifySettings();
        settings.DisableRequireUniquePrefix();
        settings.DisableScrubbers();
        using var verifier = new InnerVerifier(directory, type.Name, settings);
        Task.Run(() => verifier.Verify(text.ToString())).GetAwaiter().GetResult();
    }

    private static Dictionary<(string Test, string Case), List<string>> Read(string path)
    {
        Dictionary<(string Test, string Case), List<string>> parts = [];
        var (test, arguments) = ("", "");
        foreach (var line in File.Exists(path) ? File.ReadAllLines(path) : [])
        {
            if (line.StartsWith(LineMark, StringComparison.Ordinal))
            {
                parts.TryAdd((test, arguments), []);
                parts[(test, arguments)].Add(line[LineMark.Length..]);
            }
            else
            {
                (test, arguments) = line.StartsWith(CaseMark, StringComparison.Ordinal)
                    ? (test, line[CaseMark.Length..]) : (line, "");
            }
        }

        return parts;
    }

    private static string Shown(object? argument) => argument switch
    {
        null => "null",
        string text => $"\"{text}\"",
        Array array => $"[{string.Join(", ", array.Cast<object?>().Select(Shown))}]",
        _ => Convert.ToString(argument, CultureInfo.InvariantCulture)!,
    };

    /// <summary>Without what differs between runs. Control characters are shown, and differ from escapes.</summary>
    private static string Scrubbed(string line)
    {
        line = Port().Replace(Scratch().Replace(line, "{directory}"), "{port}");
        line = PathInScratch().Replace(line, found => found.Value.Replace(Path.DirectorySeparatorChar, '/'));
        line = Commit().Replace(RunId().Replace(line, "{run}"), "{commit}");
        return Control().Replace(line, found => found.Value == "\n" ? "<LF>" : $"<U+{(int)found.Value[0]:X4}>");
    }

    [GeneratedRegex(@"[^\s'""(=]*[/\\]testbed-[a-z-]+-([a-z0-9]{8}\.[a-z0-9]{3}|[A-Za-z0-9]{6})\b")]
    private static partial Regex Scratch();

    [GeneratedRegex(@"\{directory\}\S*")]
    private static partial Regex PathInScratch();

    [GeneratedRegex(@"(?<=127\.0\.0\.1:|port )\d{4,5}\b")]
    private static partial Regex Port();

    [GeneratedRegex(@"\d{8}T\d{6}Z-[\w-]+-[0-9a-f]{6}\b")]
    private static partial Regex RunId();

    [GeneratedRegex(@"(?<=\(|build-)[0-9a-f]{7}\b")]
    private static partial Regex Commit();

    [GeneratedRegex(@"[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]")]
    private static partial Regex Control();

    [GeneratedRegex(@"\n|</?[a-z][^>]*>")]
    private static partial Regex Break();
}

[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class VerifyWordingAttribute : BeforeAfterTestAttribute
{
    public override void After(MethodInfo methodUnderTest, IXunitTest test) => Wording.Verify(methodUnderTest, test);
}
