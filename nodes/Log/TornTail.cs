namespace Testbed.Log;

/// <summary>Describes a torn tail that recovery truncated. The lost writes were not known to be durable.</summary>
/// <param name="Offset">The truncation offset, or 0 if the file was deleted because its header was torn.</param>
/// <param name="LastSequence">The last record that was kept.</param>
public readonly record struct TornTail(string File, long Offset, ulong LastSequence);
