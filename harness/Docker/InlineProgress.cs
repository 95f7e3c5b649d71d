namespace Testbed.Harness.Docker;

/// <summary>
/// Handles progress reports synchronously and in order. <c>Progress&lt;T&gt;</c> would post them to other threads.
/// </summary>
internal sealed class InlineProgress<T>(Action<T> act) : IProgress<T>
{
    public void Report(T value) => act(value);
}
