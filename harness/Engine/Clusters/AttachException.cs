namespace Testbed.Harness.Clusters;

/// <summary>
/// A cluster that should be running cannot be reached. The message is one line for a person.
/// </summary>
internal sealed class AttachException(string message) : Exception(message);
