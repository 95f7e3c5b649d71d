using System.Buffers;
using System.Text;
using System.Text.Json;

namespace Testbed.Faults;

/// <summary>Thrown when a fault plan is invalid. The message is a single line for the user.</summary>
public sealed class FaultPlanException(string message) : Exception(message);

/// <summary>
/// A schedule of faults. The same plan drives real clusters and the simulator. It is saved before the run starts, so
/// the intended faults are known even if the run fails.
/// </summary>
public sealed record FaultPlan
{
    /// <summary>The name and version of the JSON schema.</summary>
    public const string Schema = "testbed.faults/1";

    public const int MaxFaults = 10_000;

    public const long MaxFailoverWaitNanos = 3_600_000_000_000;

    /// <summary>The seed for choices made during the run, such as which follower to target.</summary>
    public required ulong Seed { get; init; }

    public required IReadOnlyList<PlannedFault> Faults { get; init; }

    /// <summary>
    /// True if a driver injects the faults one after another, so that their times are only estimates. This follows from
    /// the run's options, and is not saved.
    /// </summary>
    public bool IsSequence { get; init; }

    /// <summary>Serializes the plan as indented JSON with a trailing newline.</summary>
    public string ToJson()
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(
            buffer, new JsonWriterOptions { Indented = true, NewLine = "\n" }))
        {
            writer.WriteStartObject();
            writer.WriteString("schema", Schema);
            writer.WriteNumber("seed", Seed);
            writer.WriteStartArray("faults");
            foreach (var fault in Faults)
            {
                writer.WriteStartObject();
                writer.WriteNumber("id", fault.Id);
                writer.WriteString("kind", fault.Kind.Name);
                writer.WriteString("target", fault.Target.ToString());
                if (fault.Phase != FaultPhase.Measured)
                {
                    writer.WriteString("phase", FaultPhases.NameOf(fault.Phase));
                }

                writer.WriteNumber("at_ns", fault.AtNanos);
                if (fault.HealAtNanos is { } heal)
                {
                    writer.WriteNumber("heal_at_ns", heal);
                }

                if (fault.Trigger is { } trigger)
                {
                    writer.WriteString("trigger", trigger.ToStoredString());
                }

                if (fault.FailoverWaitNanos > 0)
                {
                    writer.WriteNumber("failover_wait_ns", fault.FailoverWaitNanos);
                }

                foreach (var argument in fault.Kind.Arguments)
                {
                    writer.WriteNumber(argument.Field, fault[argument]);
                }

                if (fault.Corruption is { } corruption)
                {
                    writer.WriteString("damage", corruption.ToString());
                }

                if (fault.Kind.IsAction)
                {
                    writer.WriteBoolean("action", true);
                }
                else if (fault.Kind.IsDescribed)
                {
                    writer.WriteBoolean("away", fault.Kind.TakesAway);
                }

                if (fault.IfPossible)
                {
                    writer.WriteBoolean("if_possible", true);
                }

                writer.WriteEndObject();
            }

            writer.WriteEndArray();
            writer.WriteEndObject();
        }

        return Encoding.UTF8.GetString(buffer.WrittenSpan) + "\n";
    }

    /// <summary>Parses a plan from JSON. Throws <see cref="FaultPlanException"/> if it is invalid.</summary>
    public static FaultPlan FromJson(string json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            return new FaultPlan
            {
                Seed = document.RootElement.GetProperty("seed").GetUInt64(),
                Faults = [.. document.RootElement.GetProperty("faults").EnumerateArray().Select(Fault)],
            };
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException
            or FormatException)
        {
            throw new FaultPlanException("cannot read the fault plan: " + e.Message.Split('\n')[0]);
        }
    }

    private static PlannedFault Fault(JsonElement fault)
    {
        // The kind, target, trigger and damage are stored in --fault syntax, so reuse that parser.
        var damage = fault.TryGetProperty("damage", out _) ? Text("damage") : "";
        var trigger = fault.TryGetProperty("trigger", out _) ? Text("trigger") : "";
        List<FaultKind> described = [];
        if (fault.TryGetProperty("action", out _))
        {
            described.Add(FaultKinds.Action(Text("kind")));
        }
        else if (fault.TryGetProperty("away", out var away))
        {
            described.Add(FaultKinds.Described(Text("kind"), away.GetBoolean()));
        }

        var words = FaultText.Parse($"{Text("kind")}:{Text("target")}@0s {trigger} {damage}", described).First;
        return words with
        {
            Id = fault.GetProperty("id").GetInt32(),
            Target = words.Target != FaultTarget.Any
                ? words.Target : throw new FaultPlanException("a saved fault plan cannot use the target 'any'"),
            Phase = fault.TryGetProperty("phase", out _)
                ? FaultPhases.Find(Text("phase"))
                    ?? throw new FaultPlanException($"the fault plan has an unknown phase '{Text("phase")}'")
                : FaultPhase.Measured,
            AtNanos = fault.GetProperty("at_ns").GetInt64(),
            HealAtNanos = fault.TryGetProperty("heal_at_ns", out var heal) ? heal.GetInt64() : null,
            FailoverWaitNanos = fault.TryGetProperty("failover_wait_ns", out var wait) ? wait.GetInt64() : 0,
            Amounts = [.. words.Kind.Arguments.Select(a =>
                fault.TryGetProperty(a.Field, out var amount) ? amount.GetDouble() : a.Default)],
            IfPossible = fault.TryGetProperty("if_possible", out var possible) && possible.GetBoolean(),
        };

        string Text(string property) => fault.GetProperty(property).GetString() ?? "";
    }
}
