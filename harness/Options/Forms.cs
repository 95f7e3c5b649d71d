using System.Globalization;
using Testbed.Checker;
using Testbed.Clients.Urls;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Workloads;

namespace Testbed.Harness.Options;

internal static class Forms
{
    private const string NoDuration = "is not a duration such as 500ms, 30s or 2m";

    /// <summary>A boolean switch. An empty value means on.</summary>
    public static ValueForm<bool> Switch { get; } = Of("", text => text.ToLowerInvariant() switch
    {
        "" or "true" or "yes" or "on" or "1" => true,
        "false" or "no" or "off" or "0" => false,
        _ => throw Wrong(text, "is not valid; expected 'true' or 'false'"),
    }, value => value ? "true" : "false");

    public static ValueForm<ulong> Seed { get; } = Of("N", text =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seed)
            ? seed : throw Wrong(text, "is not a whole number from 0 to 2^64-1"));

    /// <summary>A positive real number or a percentage (50% is 0.5).</summary>
    public static ValueForm<double> Real { get; } = Of("N", text =>
        ShareText.Share(text) is > 0 and var number ? number : throw Wrong(text, "is not a positive number"));

    /// <summary>A latency. The unit is required, since a bare number could mean seconds or milliseconds.</summary>
    public static ValueForm<long> Latency { get; } = Of("TIME", text =>
        DurationText.TryParse(text, out var nanos) && nanos > 0 ? nanos
            : throw Wrong(text, DurationText.TryParse(text + "ms", out nanos) && nanos > 0
                ? $"has no unit; write {text}ms or {text}s" : NoDuration), DurationText.Format);

    public static ValueForm<LoadShape> Rate { get; } = Of("N|N%|max|STAGES", RateText.Read, RateText.Write);

    public static ValueForm<double> MinRate { get; } = Of("N", text =>
        Quantity.TryRate(text, out var rate) && rate > 0 ? rate
            : throw Wrong(text, "is not a positive number" + Quantity.Doubt(text)));

    /// <summary>Erasure code parameters in the format <c>n,k</c>.</summary>
    public static ValueForm<(int Nodes, int DataElements)> Code { get; } = Of("n,k", text =>
        text.Split(',', StringSplitOptions.TrimEntries) is [var first, var second]
        && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var n)
        && int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var k)
        && k >= 1 && k <= n && n <= 32
            ? (n, k) : throw Wrong(text, "is not valid; expected n,k with 1 <= k < n <= 32, such as 5,3"),
        code => $"{code.n},{code.k}");

    /// <summary>A set of name=value pairs. If a name repeats, the last value wins.</summary>
    public static ValueForm<IReadOnlyDictionary<string, string>> Pairs { get; } = new(
        "name=value",
        (text, _) => text.Split('=', 2, StringSplitOptions.TrimEntries) is [{ Length: > 0 } name, var value]
            ? new Dictionary<string, string> { [name] = value }
            : throw Wrong(text, "is not valid; expected name=value, such as recordcount=5000"),
        pairs => pairs.Select(pair => $"{pair.Key}={pair.Value}"))
    {
        Join = (first, second) => first.Where(p => !second.ContainsKey(p.Key)).Concat(second).ToDictionary(),
    };

    public static ValueForm<Threshold> Threshold { get; } = Of("LIMIT", text =>
        ThresholdText.TryParse(text, Suggestions.Hint, out var limit, out var why) ? limit
            : throw new UsageException(TableLayout.Printable($"--limit \"{text}\": {why}")),
        limit => limit.Text);

    public static ValueForm<Promises> Promises { get; } =
        Of("LIST", text => PromiseText.Parse(text, Suggestions.Hint), PromiseText.Of);

    /// <summary>A store, given by name or by the path of a store description file.</summary>
    public static ValueForm<SystemDescription> Store { get; } = new(
        "NAME|FILE",
        ReadStore,
        system => [system.Source.Path ?? system.Name])
    {
        Words = StoreNames,
    };

    public static ValueForm<string> ContainerNames { get; } = Of("NAME,...", text =>
        text.Split(',').All(IsContainerName) ? text
            : throw Wrong(text, "is not valid; expected names of containers, such as db1,db2:5433"));

    public static IReadOnlyList<string> StoreNames => [.. KnownSystems.Names, .. ExternalSystems.Names];

    /// <summary>Creates a parser and formatter for a single value that does not depend on the base directory.</summary>
    public static ValueForm<T> Of<T>(
        string placeholder, Func<string, T> read, Func<T, string>? write = null) =>
        new(placeholder, (text, _) => read(text),
            value => [write?.Invoke(value) ?? Convert.ToString(value, CultureInfo.InvariantCulture)!]);

    public static ValueForm<string> Text(string placeholder) => Of(placeholder, text => text);

    /// <summary>A path, made absolute when parsed so that the run can be repeated from any directory.</summary>
    public static ValueForm<string> AbsolutePath(string placeholder) => new(placeholder, Whole, path => [path]);

    /// <summary>The path of a file that must exist, made absolute when parsed.</summary>
    public static ValueForm<string> ExistingFile(string placeholder) => new(
        placeholder,
        (text, directory) => Whole(text, directory) is var path && File.Exists(path)
            ? path : throw new FormatException($"file not found: {path}"),
        path => [path]);

    /// <summary>One of the given words, case-insensitive.</summary>
    public static ValueForm<string> Word(params string[] words) => Choice(words, word => word);

    /// <summary>Returns a form that also accepts other spellings, which help and errors do not show.</summary>
    public static ValueForm<string> Also(this ValueForm<string> form, params string[] hidden) => form with
    {
        Read = (text, directory) => Array.Find(hidden, word => word.Equals(text, StringComparison.OrdinalIgnoreCase))
            ?? form.Read(text, directory),
    };

    public static ValueForm<T> Choice<T>(IReadOnlyList<T> values, Func<T, string> wordOf)
    {
        string[] words = [.. values.Select(wordOf)];
        var any = words.Length > 1 ? $"{string.Join(", ", words[..^1])} or {words[^1]}" : words[0];
        return Of(string.Join('|', words), text =>
            Array.IndexOf(words, text.ToLowerInvariant()) is >= 0 and var at ? values[at]
                : throw Wrong(text, $"is not valid; expected {any}" + Suggestions.Hint(text, words)), wordOf) with
        {
            Words = words,
        };
    }

    public static ValueForm<int> Number(int min, int max) => Of("N", text => (int)Whole(text, min, max));

    public static ValueForm<long> Count(long min, long max) => Of("N", text => Whole(text, min, max));

    /// <summary>A duration in nanoseconds; a bare number is seconds.</summary>
    public static ValueForm<long> Duration(bool zeroAllowed = false) => Of("TIME", text =>
        DurationText.TryParseOrSeconds(text, out var nanos) && (zeroAllowed || nanos > 0)
            ? nanos : throw Wrong(text, DurationText.IsTooLong(text) ? "is longer than the limit of 30 days" : NoDuration),
        DurationText.Format);

    public static ValueForm<long> Size(long min, long max) => Of("SIZE", text =>
        Quantity.TrySize(text, out var bytes) && bytes >= min && bytes <= max ? bytes : throw Wrong(
            text, $"is not a valid size; expected {min} to {max} bytes, such as 1KiB, 16K or 1000{Quantity.Doubt(text)}"));

    /// <summary>A comma-separated list of distinct sizes, returned in ascending order.</summary>
    public static ValueForm<IReadOnlyList<long>> Sizes(long max, int count) => Of<IReadOnlyList<long>>(
        "SIZE,...",
        text => text.Split(',').Select(word => Quantity.TrySize(word, out var bytes) ? bytes : 0).Order()
            .ToList() is var sizes && sizes[0] >= 1 && sizes[^1] <= max && sizes.Count <= count
            && sizes.Distinct().Count() == sizes.Count ? sizes : throw Wrong(text,
                $"is not valid; expected a comma-separated list of up to {count} distinct sizes from 1 to {max} bytes, "
                + "such as 1KiB,16K"),
        sizes => string.Join(',', sizes));

    /// <summary>Returns true if the text is a valid host:port address.</summary>
    public static bool IsAddress(string text) =>
        text.LastIndexOf(':') is > 0 and var colon
        && ushort.TryParse(
            text[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0
        && Uri.CheckHostName(text[..colon].Trim('[', ']')) != UriHostNameType.Unknown;

    public static FormatException Wrong(string text, string why) => new($"'{text}' {why}");

    private static bool IsContainerName(string text) => text.Split(':', 2) is [[_, ..] name, .. var port]
        && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '_' or '.' or '-')
        && port.All(number => ushort.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out _));

    private static string Whole(string path, string directory) =>
        path.Contains('\0') ? throw Wrong(path, "is not a valid path") : Path.GetFullPath(path, directory);

    private static long Whole(string text, long min, long max) =>
        Quantity.TryCount(text, out var number) && number >= min && number <= max ? number
            : throw Wrong(text, $"is not a whole number from {min} to {max}{Quantity.Doubt(text)}");

    private static SystemDescription ReadStore(string text, string directory)
    {
        var name = text.ToLowerInvariant();
        if (KnownSystems.Find(name) is { } known)
        {
            return IsDescription(Path.Combine(directory, text))
                ? throw Wrong(text, $"matches both a local file and a bundled store; use ./{text}, or rename the file")
                : known;
        }

        var path = Whole(text, directory);
        return File.Exists(path) ? ExternalSystems.Load(path) : throw Wrong(
            text, $"is not a known store; expected {string.Join(", ", StoreNames)}, or a store description file"
                    + " ('harness systems show etcd' prints one)"
                + Suggestions.Hint(UrlScheme.Find(name)?.Store ?? name, StoreNames));
    }

    /// <summary>
    /// Returns true if the file is a valid store description. A file with the same name as a store is usually the
    /// store's executable instead.
    /// </summary>
    private static bool IsDescription(string path)
    {
        try
        {
            return File.Exists(path) && ExternalSystems.Load(path) is not null;
        }
        catch (UsageException)
        {
            return false;
        }
    }
}
