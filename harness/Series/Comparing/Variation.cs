using System.Text.RegularExpressions;
using Testbed.Clients;
using Testbed.Evaluation;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Stores.Redaction;
using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Series.Comparing;

/// <summary>A run option, workload property or client setting that is varied in a comparison.</summary>
internal sealed record VariedOption(Flag Flag, string? Property = null)
{
    public string Name => Property ?? Flag.Name[2..];

    public bool IsSecret => Property is not null && Secrets.IsSecretName(Property);

    /// <summary>
    /// Parses an option name (<c>rate</c>, <c>--rate</c>), a workload property (<c>p.recordcount</c>) or a client
    /// setting (<c>client.write_concern</c>). A client setting needs its prefix only if an option has the same name.
    /// </summary>
    public static VariedOption Read(string text)
    {
        var name = text.Trim().TrimStart('-');
        if (name.Split('.', 2) is ["p" or "property", { Length: > 0 } property])
        {
            return new VariedOption(Flags.Properties, property);
        }

        if (name.Split('.', 2) is ["client", { Length: > 0 } setting])
        {
            return new VariedOption(Flags.ClientSetting, FindSetting(setting) ?? setting);
        }

        if ((Flags.Find("--" + name.ToLowerInvariant()) ?? Flags.Find("-" + name)) is not { } flag)
        {
            return new VariedOption(Flags.ClientSetting, FindSetting(name) ?? throw Unknown(name));
        }

        return flag.Section == Flags.OfOutput || flag == Flags.Results
            ? throw new FormatException($"{flag.Name} must be the same for all runs of a comparison")
            : new VariedOption(flag);
    }

    private static IEnumerable<string> ClientSettings =>
        ClientKind.BuiltIn.SelectMany(kind => kind.Settings).Distinct();

    private static string? FindSetting(string name) =>
        ClientSettings.FirstOrDefault(setting => JsonPart.Plain(setting) == JsonPart.Plain(name));

    private static FormatException Unknown(string name)
    {
        var advice = name is "threads" or "threadcount" ? "; for YCSB's threads, vary clients with --rate max"
            : Suggestions.Hint(name, Flags.All.Select(each => each.Name[2..]).Concat(ClientSettings));
        return new FormatException($"unknown run option '{name}'"
            + (advice.Length > 0 ? advice : $"; for a workload property, write p.{name}"));
    }
}

/// <summary>
/// A parsed <c>--side</c> argument, or one value of a <c>--vary</c> argument. It consists of a value for the main
/// option, optionally followed by extra options, as in <c>ecc code=5,1</c>.
/// </summary>
/// <param name="Text">The original text.</param>
/// <param name="Settings">The main option, followed by the extra options, as labels show them.</param>
/// <param name="Name">The label given with <c>as=NAME</c>, if any.</param>
internal sealed partial record Variant(
    string Text, IReadOnlyList<(VariedOption Option, string Text)> Settings, RunSpec Spec, string? Name)
{
    /// <summary>The value that leaves an option unset.</summary>
    private const string None = "none";

    public static Variant Read(VariedOption first, string text, string directory)
    {
        string[][] further = [.. NextOption().Split(text.Trim()).Skip(1).Select(word => word.Split('=', 2))];
        List<(VariedOption Option, string Text)> settings =
        [
            (first, NextOption().Split(text.Trim())[0]),
            .. further.Where(pair => pair[0] != "as").Select(pair => (VariedOption.Read(pair[0]), pair[1])),
        ];
        if (settings.Find(setting => setting.Text.Length == 0).Option is { } empty)
        {
            throw new FormatException($"empty value for '{empty.Name}'; use '{None}' to leave the option unset");
        }

        try
        {
            var spec = RunSpec.Read(
                from setting in settings
                where setting.Text != None || setting.Option.Flag == Flags.Strategy
                select new FlagText(
                    setting.Option.Flag, setting.Option.Property is { } name ? $"{name}={setting.Text}" : setting.Text,
                    Origin.Given),
                directory);
            var shown = settings.ConvertAll(setting => (setting.Option, WithoutPassword(setting.Text)));
            shown.RemoveAll(setting => setting.Option.IsSecret);
            return settings.Where(setting => !setting.Option.Flag.Form.IsRepeatable).CountBy(setting => setting.Option)
                .All(option => option.Value == 1)
                ? new Variant(text.Trim(), shown, spec, Array.Find(further, pair => pair[0] == "as")?[1])
                : throw Forms.Wrong(Passwords.Hide(text), "sets an option twice");
        }
        catch (UsageException e)
        {
            throw new FormatException(e.Message, e);
        }
    }

    /// <summary>Creates a variant with a single value and no extra options.</summary>
    public static Variant Of<T>(Flag<T> flag, T value)
    {
        var text = flag.Typed.Write(value).Single();
        return new Variant(text, [(new VariedOption(flag), text)], RunSpec.Empty.With(flag, value, null), null);
    }

    /// <summary>Returns this side with a version of its store's image, after which it is named.</summary>
    public Variant WithImageTag(string tag) => this with
    {
        Settings = [.. Settings, (new VariedOption(Flags.ImageTag), tag)],
        Spec = Spec.With(Flags.ImageTag, tag, null),
        Name = ImageChoice.IsTaggedName(tag) ? tag.Split('/')[^1] : $"{Spec.Get(Flags.Strategy).Name}:{tag}",
    };

    /// <summary>Applies this variant's options, except <c>--strategy</c>, on top of a run spec.</summary>
    public RunSpec Over(RunSpec lower) => Spec.Without(Flags.Strategy).Over(lower.Without(
        [.. Settings.Select(setting => setting.Option.Flag).Where(flag => !flag.AddsUp)]));

    /// <summary>
    /// Returns the explicit name if there is one, or else the given text followed by the extra options.
    /// </summary>
    public string Label(string first) => Name ?? string.Join(' ', Settings.Skip(1)
        .Select(each => each.Option.Flag == Flags.Code ? $"({each.Text})" : $"{each.Option.Name}={each.Text}")
        .Prepend(first));

    private static string WithoutPassword(string text) =>
        Passwords.Hide(text).Replace(Passwords.Hidden, "***", StringComparison.Ordinal);

    [GeneratedRegex(@"\s+(?=-{0,2}[a-z][\w.-]*=)")]
    private static partial Regex NextOption();
}

/// <summary>One <c>--vary</c> argument: an option and its values.</summary>
internal sealed record Variation(VariedOption Option, IReadOnlyList<Variant> Values)
{
    public const int MaxValues = 16;

    /// <summary>The option's name as the user wrote it, with any prefix.</summary>
    public string TypedName { get; private init; } = Option.Name;

    public bool IsOfSizes => Values.All(value => value.Spec.Has(Flags.ValueSize)) && Option.Flag == Flags.ValueSize;

    /// <summary>
    /// The chart axis for this option. Each point is labelled with its value, and also with its extra options if
    /// several points have the same value.
    /// </summary>
    public SweepAxis Axis
    {
        get
        {
            long[] sizes = IsOfSizes ? [.. Values.Select(value => value.Spec.Get(Flags.ValueSize))] : [];
            string[] firsts = IsOfSizes ? [.. sizes.Select(Units.Size)] : [.. Values.Select(v => v.Settings[0].Text)];
            return new SweepAxis(Option.Name, [.. Values.Select((value, i) =>
                firsts.Count(firsts[i].Equals) == 1 ? value.Name ?? firsts[i] : value.Label(firsts[i]))])
            {
                Sizes = sizes.Distinct().Count() == sizes.Length ? sizes : [],
            };
        }
    }

    /// <summary>
    /// Parses <c>OPTION=A,B</c>. Values are split at semicolons if there are any, and otherwise at commas.
    /// </summary>
    public static Variation Read(string text, string directory)
    {
        if (text.Split('=', 2) is not [var name, var list])
        {
            throw Forms.Wrong(text, "must have the form OPTION=A,B, such as rate=1000,2000");
        }

        var (option, separator) = (VariedOption.Read(name), list.Contains(';') ? ';' : ',');
        if (option.IsSecret)
        {
            throw new FormatException($"{option.Name} cannot vary, because reports show the values; give each --side its own");
        }

        Variation read;
        try
        {
            read = new(option, [.. list.Split(separator).Select(value => Variant.Read(option, value, directory))]);
        }
        catch (FormatException e) when (separator == ',' && list.Contains(','))
        {
            throw new FormatException(
                e.Message.Split('\n')[0] + "; separate values that contain commas with semicolons, as in \"code=5,3;5,1\"", e);
        }

        read = read with { TypedName = name.Trim().TrimStart('-') };
        var count = read.Values.Count;
        return count is < 2 or > MaxValues || read.Values.DistinctBy(value => value.Spec).Count() < count
            ? throw Forms.Wrong(Passwords.Hide(text), $"must list 2 to {MaxValues} distinct values")
            : read.IsOfSizes ? read with { Values = [.. read.Values.OrderBy(v => v.Spec.Get(Flags.ValueSize))] } : read;
    }

    public override string ToString() => $"{TypedName}={string.Join(';', Values.Select(value => value.Text))}";
}
