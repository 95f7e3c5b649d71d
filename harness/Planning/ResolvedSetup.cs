using System.Security.Cryptography;
using System.Text;
using Testbed.Clients;
using Testbed.Faults;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.Redaction;
using Testbed.Harness.Stores.Syntax;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;
using static System.FormattableString;

namespace Testbed.Harness.Planning;

/// <summary>
/// Supplies <see cref="RunSetup"/> with a run's resolved options and properties. Values that equal their default are
/// omitted, so that a new option does not end existing trends.
/// </summary>
internal static class ResolvedSetup
{
    /// <summary>The keys of a description that are only shown, or say where its program comes from.</summary>
    private static readonly string[] NeutralKeys =
        ["$schema", "name", "title", "about", "notes", "install", "version", "election_timeout", "build", "image"];

    public static IReadOnlyDictionary<string, string> Of(RunRequest run) => Of(run, run.Store, run.Data.Workload);

    /// <param name="store">The store of the request, with anything that a survey has found out about it.</param>
    /// <param name="workload">The workload of the request, with anything that it inherits from a data set.</param>
    public static IReadOnlyDictionary<string, string> Of(RunRequest run, StoreSetup store, WorkloadSpec workload)
    {
        Dictionary<string, string> values = new(workload.EffectiveProperties);
        foreach (var flag in Flags.All.Where(flag => Applies(flag, run.Faults)))
        {
            if (run.Spec.Boxed(flag) is { } value && !flag.IsDefault(value))
            {
                values[flag.Name] = TextOf(run.Spec, flag);
            }
        }

        // These options count by their outcome, however the user arrived at it.
        values.Remove(Flags.Strategy.Name);
        values[RunSetup.Store] = store.System.Name;
        values[RunSetup.Description] = HashOf(store.System);
        values[RunSetup.Code] = store.System.Facts.Redundancy == Redundancy.ErasureCoding
            ? Invariant($"{store.Nodes},{store.DataElements}") : "";
        values[Flags.Nodes.Name] = Invariant($"{store.Nodes}");
        values[Flags.Level.Name] = store.Level.Word();
        values[Flags.Cluster.Name] = run.Place.Kind.Name();
        values[Flags.Tls.Name] = run.Place.Tls || run.Place.Certificates is not null ? "true" : "";
        SetSettings(Flags.ClientSetting, ClientSettingsOf(store), TlsSettingsOf(store));
        SetSettings(Flags.Setting, run.Place.NamedSettings, []);
        values[LoadSettings.OperationCountFlag.Name] = Invariant($"{run.Load.OperationCount}");
        if (workload.Length.Weights is { } weights)
        {
            values["fieldlengthhistogram"] = Hash(string.Join(' ', weights.Prepend(workload.Length.BlockSize)));
        }

        if (run.Faults.Trigger is { } trigger)
        {
            values[Flags.Trigger.Name] = Fingerprint.Of(Flags.Trigger.Name, Passwords.ExpandCommand(trigger));
        }

        var ofRuntime = run.Variables.Shown.Where(variable => RunEnvironment.IsOfRuntime(variable.Key));
        return RunSetup.Of(values.Concat(ofRuntime).Concat(VariablesOf(store.System)));

        void SetSettings(Flag flag, IEnumerable<KeyValuePair<string, string>> settings, IEnumerable<string> more)
        {
            var expanded = Sorted(Texts(settings, RunSpec.Empty).Concat(more));
            var typed = Sorted(Texts(settings, run.Spec).Concat(more));
            values[flag.Name] = expanded == typed ? typed : Fingerprint.Of(flag.Name, expanded);
        }
    }

    /// <summary>
    /// Returns the setup together with the seed, builds and servers that the user chose. Two runs with the same lines
    /// are repetitions of one experiment.
    /// </summary>
    public static IEnumerable<string> WithSubject(RunRequest run)
    {
        Flag[] addresses = [Flags.Strategy, Flags.ClientSetting];
        var subjects = Flags.All.Where(flag => RunSetup.Subjects.Contains(flag.Name)).Concat(addresses);
        return
        [
            .. Of(run).Select(entry => $"{entry.Key}={entry.Value}"), .. run.Store.AttachTo,
            .. subjects.Select(flag => $"{flag.Name}={TextOf(run.Spec, flag)}"),
        ];
    }

    /// <summary>Lists the client's settings, except those of its login, its TLS and its addresses.</summary>
    public static IEnumerable<KeyValuePair<string, string>> ClientSettingsOf(StoreSetup store)
    {
        var addressMap = store.System.Client.Kind?.Server?.Sentinels?.AddressMap;
        return store.ClientSettings.ExceptBy([.. ClientSecurity.Settings, addressMap], each => each.Key);
    }

    /// <summary>Writes settings without passwords, and with the spec's placeholders in place of their values.</summary>
    public static IEnumerable<string> Texts(IEnumerable<KeyValuePair<string, string>> settings, RunSpec spec)
    {
        var placeholders = spec.Arguments.SelectMany(Placeholders.Names).Where(IsVariable)
            .ToLookup(name => Environment.GetEnvironmentVariable(NameOf(name)), name => $"{{{name}}}");
        return settings.Select(
            each => Passwords.Hide($"{each.Key}={placeholders[each.Value].FirstOrDefault(each.Value)}"));
    }

    /// <summary>Lists the settings that switch encryption on or off, without the paths of certificates.</summary>
    private static IEnumerable<string> TlsSettingsOf(StoreSetup store) =>
        from setting in store.ClientSettings
        where setting.Key is "tls" or "tls_verify" or "tls_ca" or "tls_cert"
        select setting.Key is "tls" or "tls_verify" ? $"{setting.Key}={setting.Value}" : setting.Key;

    private static string Sorted(IEnumerable<string> texts) => string.Join(", ", texts.Order(StringComparer.Ordinal));

    private static bool Applies(Flag flag, FaultSettings faults)
    {
        if (flag.Section != Flags.OfFaults)
        {
            return flag.Section != Flags.OfOutput;
        }

        // The seed draws the faults of --chaos, so only their level counts.
        return faults.AreAsked && (flag != Flags.Fault || faults.Chaos is null);
    }

    private static string TextOf(RunSpec spec, Flag flag) => spec.Boxed(flag) switch
    {
        null => "",
        true => "true",
        string role when flag == Flags.KillRole => FaultText.UsualSpelling(role),
        var value => string.Join(", ", new FlagValue(flag, value, Origin.Given).Texts),
    };

    /// <summary>Returns a hash of the user's own description, or an empty string for a bundled store.</summary>
    private static string HashOf(SystemDescription system)
    {
        var values = PartsOf(system).Select(part => $"{part.Path}={part.Text}");
        return system.Source.Path is null ? ""
            : Hash(string.Join('\n', values.OrderBy(line => line.Split('=')[0], StringComparer.Ordinal)));
    }

    /// <summary>
    /// Returns the fingerprints of the variables that a description reads. A password gets none, and neither does the
    /// place of the program, because both may change from run to run of a trend.
    /// </summary>
    private static IEnumerable<KeyValuePair<string, string>> VariablesOf(SystemDescription system)
    {
        var compared = PartsOf(system).Where(part => !part.Path.StartsWith("start.path", StringComparison.Ordinal))
            .SelectMany(part => Placeholders.Names(part.Text))
            .Except(system.File?.Secrets.UsedAsPassword.AsEnumerable() ?? []).ToHashSet();
        return
            from variable in system.File?.EnvironmentValues ?? []
            let name = NameOf(variable.Key)
            select KeyValuePair.Create(
                name, compared.Contains(variable.Key) ? Fingerprint.Of(name, variable.Value) : RunSetup.NotCompared);
    }

    /// <summary>Returns the parts of the user's own description that can shape the measurements.</summary>
    private static IEnumerable<JsonPart> PartsOf(SystemDescription system)
    {
        if (system.File is not { Path: { } path } file)
        {
            return [];
        }

        var whole = JsonPart.Parse(path, file.Text);
        Array.ForEach(NeutralKeys, whole.Remove);
        whole["start"]?.Remove("program");
        return whole.All;
    }

    private static bool IsVariable(string placeholder) =>
        placeholder.StartsWith(Placeholders.Variable, StringComparison.Ordinal);

    private static string NameOf(string placeholder) => placeholder[Placeholders.Variable.Length..];

    private static string Hash(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..8];
}
