using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;

namespace Testbed.Node.Server;

/// <summary>
/// Formats each log entry as one line with the UTC time, level, category, message and any exception. Cancelled calls
/// and malformed requests are not logged, because the caller already gets the error and they are frequent under load.
/// </summary>
internal sealed class LogFormatter() : ConsoleFormatter(FormatterName)
{
    public const string FormatterName = "testbed";

    public override void Write<TState>(
        in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        if (logEntry.Exception
                is IOException or OperationCanceledException or RpcException or InvalidDataException
            && logEntry.Category.StartsWith("Grpc.AspNetCore.Server", StringComparison.Ordinal))
        {
            return;
        }

        var text = logEntry.Formatter(logEntry.State, logEntry.Exception);
        var fault = logEntry.Exception is { } exception ? $" {exception}" : "";
        var line = $"{LevelOf(logEntry.LogLevel)}: {logEntry.Category}[{logEntry.EventId.Id}] {text}{fault}";
        textWriter.Write(DateTimeOffset.UtcNow.ToString("yyyy-MM-ddTHH:mm:ss.fffZ ", null));
        textWriter.WriteLine(line.ReplaceLineEndings(" "));
    }

    private static string LevelOf(LogLevel level) => level switch
    {
        LogLevel.Critical => "crit",
        LogLevel.Error => "fail",
        LogLevel.Warning => "warn",
        LogLevel.Information => "info",
        _ => "dbug",
    };
}
