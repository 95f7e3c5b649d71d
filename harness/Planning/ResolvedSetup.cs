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
        values[RunSetup.Description] = Fingerprint(store.System);
        values[RunSetup.Code] = store.System.Facts.Redundancy == Redundancy.ErasureCoding
            ? Invariant($"{store.Nodes},{store.DataElements}") : "";
        values[Flags.Nodes.Name] = Invariant($"{store.Nodes}");
        values[Flags.Level.Name] = store.Level.Word();
        values[Flags.Cluster.Name] = run.Place.Kind.Name();
        values[Flags.Tls.Name] = run.Place.Tls || run.Place.Certificates is not null ? "true" : "";
        values[Flags.ClientSetting.Name] = Sorted(ClientSettingsOf(store).Concat(TlsSettingsOf(store)));
        values[Flags.Setting.Name] = Sorted(Texts(run.Place.NamedSettings));
        values[LoadSettings.OperationCountFlag.Name] = Invariant($"{run.Load.OperationCount}");
        if (workload.Length.Weights is { } weights)
        {
            values["fieldlengthhistogram"] = Hash(string.Join(' ', weights.Prepend(workload.Length.BlockSize)));
        }

        var ofRuntime = run.Variables.Current.Where(variable => RunEnvironment.IsOfRuntime(variable.Key));
        return RunSetup.Of(values.Concat(ofRuntime).Concat(run.Variables.OfDescription()));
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
    public static IEnumerable<string> ClientSettingsOf(StoreSetup store)
    {
        var addressMap = store.System.Client.Kind?.Server?.Sentinels?.AddressMap;
        return Texts(store.ClientSettings.ExceptBy([.. ClientSecurity.Settings, addressMap], each => each.Key));
    }

    public static IEnumerable<string> Texts(IEnumerable<KeyValuePair<string, string>> settings) =>
        settings.Select(each => Passwords.Hide($"{each.Key}={each.Value}"));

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
    private static string Fingerprint(SystemDescription system)
    {
        if (system.File is not { Path: { } path } file)
        {
            return "";
        }

        var whole = JsonPart.Parse(path, file.Text);
        Array.ForEach(NeutralKeys, whole.Remove);
        whole["start"]?.Remove("program");
        var values = whole.All.Select(part => $"{part.Path}={part.Text}");
        return Hash(string.Join('\n', values.OrderBy(line => line.Split('=')[0], StringComparer.Ordinal)));
    }

    private static string Hash(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..8];
}
