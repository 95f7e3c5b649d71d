namespace Testbed.Harness.Stores.Redaction;

/// <summary>Redacts secrets from the logs in a directory. All writers must have stopped.</summary>
internal static class LogRedaction
{
    /// <summary>
    /// Redacts all logs in the directory. Returns a warning for each log that could not be redacted, for example
    /// because the disk is full.
    /// </summary>
    public static IReadOnlyList<string> Apply(Redactor redactor, string directory)
    {
        if (redactor.IsEmpty || !Directory.Exists(directory))
        {
            return [];
        }

        List<string> warnings = [];
        foreach (var log in Directory.GetFiles(directory))
        {
            var copy = log + ".new";
            try
            {
                Rewrite(redactor, log, copy);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                _ = TryDelete(copy);
                var consequence = TryDelete(log) ? "so it was removed" : "so do not publish it";
                warnings.Add($"WARNING: secrets could not be redacted from {Path.GetFileName(log)}, {consequence}: {e.Message}");
            }
        }

        return warnings;
    }

    private static void Rewrite(Redactor redactor, string log, string copy)
    {
        // Scan first: most logs contain no secrets, so they need no disk space for a copy.
        if (!CopyTo(TextWriter.Null))
        {
            return;
        }

        using (var target = File.CreateText(copy))
        {
            CopyTo(target);
        }

        File.Move(copy, log, overwrite: true);

        bool CopyTo(TextWriter target)
        {
            using var source = File.OpenText(log);
            return redactor.Copy(source, target);
        }
    }

    private static bool TryDelete(string path)
    {
        try
        {
            File.Delete(path);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
