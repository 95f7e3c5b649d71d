namespace Testbed.Simulator;

/// <summary>
/// Buffers a process's outgoing messages for one stream. It exists while this end of the stream is open.
/// </summary>
internal sealed class SimOutbox(SimStream stream, int direction, long epoch)
{
    /// <summary>The messages to send at the end of the batch.</summary>
    public FrameBuilder Plain { get; } = new();

    /// <summary>The messages that must wait until the log is durable, or null if there are none.</summary>
    public FrameBuilder? Held { get; set; }

    /// <summary>
    /// The frames that were waiting for the log to become durable and can now be sent. They are sent before the current
    /// batch's messages.
    /// </summary>
    public List<byte[]> Released { get; } = [];

    /// <summary>Sends the frames that are ready, and passes those that must wait for the log to <c>hold</c>.</summary>
    public void Publish(SimNetwork network, Action<SimOutbox, byte[]>? hold)
    {
        foreach (var frame in Held?.Take() ?? [])
        {
            hold!(this, frame);
        }

        Held = null;
        Send(Released, network);
        Send(Plain.Take(), network);
    }

    private void Send(List<byte[]> frames, SimNetwork network)
    {
        foreach (var frame in frames)
        {
            network.Send(stream, direction, epoch, frame);
        }

        frames.Clear();
    }
}
