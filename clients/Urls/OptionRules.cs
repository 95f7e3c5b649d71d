using System.Text.RegularExpressions;

namespace Testbed.Clients.Urls;

/// <summary>
/// Says what the options of a connection string mean. An option that affects security, durability or the choice of a
/// server is translated or refused. One that only tunes another driver is ignored.
/// </summary>
internal sealed partial record OptionRules
{
    /// <summary>Maps an option to the client setting that takes its value.</summary>
    public Dictionary<string, string> Renamed { get; init; } = [];

    /// <summary>
    /// Maps an option with a certain value to settings. They are empty if the client always behaves as the option asks.
    /// A setting that begins with "?" applies only if no other option gives it.
    /// </summary>
    public Dictionary<string, string> Fixed { get; init; } = [];

    /// <summary>Maps an option to a function that returns its settings, for values that are too many to list.</summary>
    public Dictionary<string, Func<UrlOption, string>> Converted { get; init; } = [];

    /// <summary>The options that are ignored, separated by spaces.</summary>
    public string Ignored { get; init; } = "";

    /// <summary>The option that demands TLS with a verified certificate.</summary>
    public required string Verifying { get; init; }

    /// <summary>Removes case and separators, in which drivers differ: ssl-mode, sslMode and SSL Mode.</summary>
    public static string Plain(string text) =>
        string.Concat(text.Where(c => c is not ('-' or '_' or ' '))).ToLowerInvariant();

    /// <summary>
    /// Translates options into client settings. Throws <see cref="FormatException"/> if options are unsupported or
    /// contradict each other.
    /// </summary>
    public Dictionary<string, string> Translate(IEnumerable<UrlOption> options)
    {
        Dictionary<string, string> settings = [];
        Dictionary<string, string> defaults = [];
        List<UrlOption> refused = [];
        foreach (var option in options.Where(option => !Ignores(option)))
        {
            var pairs = Find(Fixed, $"{option.Name}={option.Value}") ?? Find(Converted, option.Name)?.Invoke(option);
            if (pairs is not null)
            {
                foreach (var pair in pairs.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                {
                    Set(option, pair.Split('=')[0], pair.Split('=')[1]);
                }
            }
            else if (Find(Renamed, option.Name) is { } setting)
            {
                Set(option, setting, option.Value);
            }
            else
            {
                refused.Add(option);
            }
        }

        if (refused.Count > 0)
        {
            throw Refusal(refused);
        }

        return settings.UnionBy(defaults, each => each.Key).ToDictionary();

        void Set(UrlOption option, string setting, string value)
        {
            if (setting[0] == '?')
            {
                // Of two defaults for the check of the certificate, the stricter one applies.
                if (defaults.GetValueOrDefault(setting[1..]) is null or "none")
                {
                    defaults[setting[1..]] = value;
                }
            }
            else if (!settings.TryAdd(setting, value) && settings[setting] != value)
            {
                throw new FormatException($"'{option.Label}' contradicts an earlier option; keep the stricter one");
            }
        }
    }

    public bool Ignores(UrlOption option) => Ignored.Split(' ').Any(name => Plain(name) == Plain(option.Name));

    /// <summary>Returns the rules for a driver in which some options have another meaning.</summary>
    public OptionRules With(Dictionary<string, string> meanings) =>
        this with { Fixed = meanings.UnionBy(Fixed, each => each.Key).ToDictionary() };

    private static T? Find<T>(Dictionary<string, T> table, string text) =>
        table.FirstOrDefault(each => Plain(each.Key) == Plain(text)).Value;

    private FormatException Refusal(List<UrlOption> refused)
    {
        if (refused.Exists(each => each.FollowsPassword && ValuesOf(each).Count == 0 && !AboutTls().IsMatch(each.Name)))
        {
            return new FormatException("the client cannot honour the option after the password; if that is a part of the "
                + "password, quote the password or use a URL");
        }

        // The value of an unknown option may be a secret.
        var names = refused.Select(each => ValuesOf(each).Count > 0 ? $"'{each.Label}={each.Value}'" : $"'{each.Label}'");
        var advice = "leave an option out only if you know that it protects nothing";
        if (refused.Find(option => AboutTls().IsMatch(option.Name)) is { } secure)
        {
            advice = $"for TLS with a verified certificate, replace '{secure.Label}' with {Verifying}; {advice}";
        }
        else if (refused is [var only] && ValuesOf(only) is [_, ..] values)
        {
            advice = "it supports only " + string.Join(", ", values);
        }

        return new FormatException($"the client cannot honour {string.Join(", ", names)}; {advice}");
    }

    private List<string> ValuesOf(UrlOption option) =>
        [.. Fixed.Keys.Where(key => Plain(key.Split('=')[0]) == Plain(option.Name))];

    [GeneratedRegex("ssl|tls|cert|trust|encrypt|gssenc|publickey", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex AboutTls();
}

/// <summary>One decoded option of a connection string.</summary>
internal sealed record UrlOption(string Name, string Value)
{
    /// <summary>The name for messages. It differs if a variable or a property gave the option.</summary>
    public string Label { get; init; } = Name;

    /// <summary>True if the option may be the rest of a password that contains the form's separator.</summary>
    public bool FollowsPassword { get; private init; }

    /// <summary>Marks the option that comes directly after the password, in a form that people do not escape.</summary>
    public static List<UrlOption> InOrder(IReadOnlyList<UrlOption> options) =>
    [
        .. options.Select((option, index) => option with
        {
            FollowsPassword = index > 0 && (options[index - 1].Is("password") || options[index - 1].Is("pwd")),
        }),
    ];

    public bool Is(string name) => OptionRules.Plain(Name) == OptionRules.Plain(name);
}
