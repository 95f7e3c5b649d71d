using Testbed.Faults;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Planning;

/// <summary>
/// The run that the user asked for: a <see cref="RunSpec"/> with defaults applied, in base units and grouped by job.
/// It holds nothing that only a running store could tell. <see cref="Flags"/> documents each option, and
/// <see cref="RunResolver"/> validates user input. Every value is derived from the spec and the context, so a run
/// created by <see cref="With(RunSpec)"/> can be reproduced on its own.
/// </summary>
internal sealed class RunRequest(RunSpec spec, RunContext context)
{
    public RunSpec Spec => spec;

    public RunContext Context => context;

    public TimeProvider Time => context.Time;

    public StoreSetup Store { get; } = StoreSetup.Of(spec).In(context.Time, context.Servers);

    public SystemDescription System => Store.System;

    public Placement Place => field ??= new(spec, Store, context.Os, context.Platforms);

    public LoadSettings Load { get; } = new(spec);

    public DataSettings Data { get; } = new(spec, context.DirectoryPath);

    public FaultSettings Faults { get; } = new(spec);

    public SiteNetwork? Network => Place.Network;

    public OutputSettings Output { get; } = new(spec, context.Argv, context.ResultsRoot);

    public Thresholds Thresholds => Thresholds.Of(spec);

    public ulong Seed => spec.Find(Flags.Seed) ?? context.Seed;

    public bool SeedGiven => spec.Has(Flags.Seed);

    /// <summary>The environment variables that affect the run's measurements.</summary>
    public RunEnvironment Variables => new(Place.Kind, Place.NodeProgram, spec.Said.Has(Flags.NodeProgram));

    /// <summary>
    /// The facts about the store if the request itself determines which nodes faults can hit: the harness starts them,
    /// or the user's fault commands refer to them. Otherwise null, and <see cref="StoreSurvey"/> must ask the store.
    /// </summary>
    public StoreFacts? KnownStore =>
        !Store.IsAttached || (System.FaultCommands.Count > 0 && !MayHideNodes) ? new StoreFacts(Store) : null;

    public IUserContainers? UserPlatform => context.PlatformOf(Place.Containers);

    /// <summary>True if the faults cannot be planned until the store has been surveyed.</summary>
    public bool AwaitsSurvey => Faults.AreAsked && KnownStore is null;

    /// <summary>True if the faults depend on roles or members that only the running store can report.</summary>
    private bool MayHideNodes => Faults.Failovers > 0 || (Store.Nodes == 1 && !Faults.AllowOutage
        && System.FaultCommands.Any(fault => fault.Value.MayBeSwitchover(fault.Key)));

    /// <summary>
    /// Returns the request for a modified spec in this run's context. Derived values stay in the spec.
    /// <see cref="RunRules"/> is not applied again, since it validates only user input.
    /// </summary>
    public RunRequest With(RunSpec changed) => new(changed, context);

    public RunRequest With(RunContext changed) => new(spec, changed);

    /// <summary>
    /// Changes the seed. An explicit seed is replaced in the spec, so that the arguments show the new value.
    /// </summary>
    public RunRequest WithSeed(ulong seed) =>
        SeedGiven ? With(spec.With(Flags.Seed, seed)) : With(context with { Seed = seed });

    /// <summary>Redirects the results to the directory of a series, without changing the run's arguments.</summary>
    public RunRequest KeptIn(string directory) => With(spec.Derive(Flags.Results, directory));

    /// <summary>Disables the HTML report and the charts, without changing the run's arguments.</summary>
    public RunRequest WithoutReport() => With(spec.Derive(Flags.NoReport, true));

    /// <summary>
    /// Compiles the fault schedule. Throws a one-line <see cref="FaultPlanException"/> if it is invalid.
    /// </summary>
    /// <param name="found">The result of the survey, which is required if <see cref="AwaitsSurvey"/> is true.</param>
    public FaultPlan CompileFaults(StoreFacts? found = null)
    {
        if ((found ?? KnownStore) is { } store)
        {
            return FaultRules.Compile(this, store);
        }

        return Faults.AreAsked
            ? throw new InvalidOperationException("the store must be surveyed before its faults are planned")
            : new FaultPlan { Seed = Seed, Faults = [] };
    }
}
