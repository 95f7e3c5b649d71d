using System.Globalization;
using System.Text.RegularExpressions;
using Testbed.Evaluation;
using Testbed.Harness.Stores.Redaction;

namespace Testbed.Harness.Load.App;

/// <summary>The requests of a <c>.http</c> file that a run uses, by their job.</summary>
/// <param name="Logins">The requests that run once, before the others.</param>
internal sealed partial record RequestChoice(List<WrittenRequest> Logins, WrittenRequest Write, WrittenRequest? Read)
{
    public const string Option = "--app-request";

    private const int MaxListed = 40;

    /// <summary>Throws <see cref="UsageException"/> with a list of the requests if the choice is not clear.</summary>
    /// <param name="names">The names, titles or numbers that the user gave. If there are none, all are used.</param>
    public static RequestChoice Of(string file, List<WrittenRequest> all, IReadOnlyList<string> names)
    {
        var chosen = names.Count == 0 ? all : [.. names.Select(name => Find(file, all, name))];
        var logins = chosen.SkipLast(1).Where((request, i) => IsLogin(request, chosen[(i + 1)..])).ToList();
        var rest = chosen.Except(logins).ToList();
        if (rest.Count > 2 && names.Count == 0)
        {
            throw new UsageException(TableLayout.Printable($"{file} has {all.Count} requests; name the write, and its "
                + $"read if there is one, as in {Option} 1,2. They are: {List(all)}"));
        }

        var used = rest.TakeLast(2).ToList();
        return new RequestChoice([.. chosen.Except(used)], used[0], used.ElementAtOrDefault(1));
    }

    /// <summary>Returns true if the URL is that of a login, by the usual words for it.</summary>
    public static bool IsLogin(string url) => LoginWord().IsMatch(url);

    private static WrittenRequest Find(string file, List<WrittenRequest> all, string name)
    {
        name = name.Trim();
        var named = all.FindAll(request => Equal(request.Name));
        named = named.Count > 0 ? named : all.FindAll(request => Equal(request.Title));
        if (named is [var only])
        {
            return only;
        }

        if (int.TryParse(name, CultureInfo.InvariantCulture, out var number) && number >= 1 && number <= all.Count)
        {
            return all[number - 1];
        }

        var count = named.Count == 0 ? "no request" : "several requests";
        throw new UsageException(TableLayout.Printable($"{file} has {count} named '{name}'; give one of: {List(all)}"));

        bool Equal(string? text) => name.Equals(text, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>URLs are left out, because they may hold secrets.</summary>
    private static string List(List<WrittenRequest> all) => string.Join(", ", all.Take(MaxListed).Select((request, i) =>
        $"{i + 1} {request.Name ?? request.Title ?? "at line " + request.Url.Place.Split(':')[^1]} ({request.Method})"))
        + (all.Count > MaxListed ? ", ..." : "");

    /// <summary>A login writes no fresh record, and nothing is looked up by a value of its answer.</summary>
    private static bool IsLogin(WrittenRequest request, List<WrittenRequest> later)
    {
        var url = request.Expand(request.Url.Text);
        var body = request.Expand(string.Join('\n', request.Body.Select(line => line.Text)));
        if (FreshValue().IsMatch(url + body) || later.Exists(each => each.Uses(request, each.Url.Text)))
        {
            return false;
        }

        var givesToken = later.Exists(each => each.Headers.Exists(
            header => TokenHeader().IsMatch(header.Name) && each.Uses(request, header.Value.Text)));
        return givesToken || PasswordField().IsMatch(body) || IsLogin(Origin().Replace(url, ""));
    }

    [GeneratedRegex(
        @"(?:^|[/._-])(?:log-?[io]n|sign[-_]?in|sso|oauth2?|auth|authorize|saml2?)(?:[/._?-]|$)",
        RegexOptions.IgnoreCase)]
    private static partial Regex LoginWord();

    [GeneratedRegex(@"^(?:\w+://)?[^/]*")]
    private static partial Regex Origin();

    [GeneratedRegex(@"\{\{\s*\$(?:guid|uuid|random)", RegexOptions.IgnoreCase)]
    private static partial Regex FreshValue();

    [GeneratedRegex("(?:" + Passwords.NameInRequest + ")$", RegexOptions.IgnoreCase)]
    private static partial Regex TokenHeader();

    [GeneratedRegex("""(?:password|passwd|pwd)"?\s{0,9}[:=]""", RegexOptions.IgnoreCase)]
    private static partial Regex PasswordField();
}
