using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Testbed.Wire;

/// <summary>
/// Thrown when a protocol invariant is violated. The process must stop before it sends another reply.
/// </summary>
public sealed class InvariantViolation(string message) : Exception(message);

/// <summary>Assertions that are enabled in every build. The ids are defined in docs/design/invariants.md.</summary>
public static class Invariant
{
    /// <summary>
    /// Throws <see cref="InvariantViolation"/> naming <paramref name="id"/> unless the condition holds.
    /// </summary>
    public static void Holds([DoesNotReturnIf(false)] bool condition, string id,
        [CallerArgumentExpression(nameof(condition))] string expression = "")
    {
        if (!condition)
        {
            Fail(id, expression);
        }
    }

    [DoesNotReturn]
    private static void Fail(string id, string expression) =>
        throw new InvariantViolation($"invariant {id} does not hold: {expression}");
}
