namespace Testbed.Harness.Clusters;

/// <summary>Thrown when an existing cluster cannot be reached. The message is a single line for the user.</summary>
internal sealed class AttachException(string message) : Exception(message);
