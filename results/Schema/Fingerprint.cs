using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;

namespace Testbed.Results;

/// <summary>Replaces a text that may hold a secret in shared files, and shows whether it has changed.</summary>
/// <remarks>
/// The same text must give the same fingerprint on every machine, so there can be no secret key or random salt.
/// Instead, a fingerprint keeps only 16 bits of a slow hash. One guess in 65,536 fits it, so it cannot single out a
/// secret among many candidates. In turn, one change in 65,536 goes unnoticed. Trends keep fingerprints, so the
/// algorithm must never change.
/// </remarks>
public static class Fingerprint
{
    private const string Prefix = "hidden:";
    private const int Iterations = 100_000;
    private const int Bytes = 2;

    private static readonly ConcurrentDictionary<(string Name, string Text), string> Known = new();

    /// <param name="name">The name of the option or variable, which salts the hash.</param>
    /// <param name="text">Its value.</param>
    public static string Of(string name, string text) => Known.GetOrAdd((name, text), Compute);

    public static bool Is(string? text) =>
        text?.Length == Prefix.Length + (2 * Bytes) && text.StartsWith(Prefix, StringComparison.Ordinal);

    private static string Compute((string Name, string Text) entry)
    {
        // Trends of 0.11.0 hold their values in this spelling, and must match the fingerprints of later runs.
        var text = string.Concat(entry.Text.Select(c => char.IsControl(c) ? ' ' : c)).Replace('"', '\'');
        var salt = Encoding.UTF8.GetBytes("testbed setup " + entry.Name);
        var hash = Rfc2898DeriveBytes.Pbkdf2(text, salt, Iterations, HashAlgorithmName.SHA256, Bytes);
        return Prefix + Convert.ToHexStringLower(hash);
    }
}
