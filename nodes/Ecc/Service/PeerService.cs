using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>Dispatches the peer messages for digests, registration, rebuilds and fencing.</summary>
internal sealed class PeerService(
    int self, Readiness readiness, OperationEngine engine, DigestExchange digests, OrphanSweep orphans,
    Registration registration, Rebuild rebuild, RebuildSource source, NodeLife life)
{
    /// <summary>Handles a peer message. Returns false if it is malformed or of another type.</summary>
    internal bool TryHandle(Endpoint from, ReadOnlyMemory<byte> message)
    {
        switch (message.Span[0])
        {
            case EccTypes.Digest when EccDigest.TryRead(message, out var digest):
                // A recovering node ignores digests. The peer will retry.
                if (readiness.IsReady)
                {
                    digests.OnDigest(from, digest);
                }

                return true;
            case EccTypes.DigestReply when EccDigestReply.TryRead(message, out var reply):
                // An idle node sends no probes, so it relies on digest replies to detect that a peer has recovered.
                engine.Health.Heard(from.Id);
                digests.OnReply(from.Id, reply);
                return true;
            case EccTypes.DigestPush when EccDigestPush.TryRead(message, out var push):
                if (!readiness.IsStarting)
                {
                    digests.OnPush(from.Id, push);
                }

                return true;
            case >= EccTypes.Register and <= EccTypes.PullReply when from.Id != self:
                return TryHandleRecovery(from, message);
            case EccTypes.Fence when EccFence.TryRead(message, out var fence):
                orphans.OnFence(from, fence);
                return true;
            case EccTypes.FenceReply when EccFenceReply.TryRead(message, out var fenced):
                orphans.OnReply(from.Id, fenced);
                return true;
            default:
                return false;
        }
    }

    private bool TryHandleRecovery(Endpoint from, ReadOnlyMemory<byte> message)
    {
        switch (message.Span[0])
        {
            case EccTypes.Register when EccRegister.TryRead(message, out var register):
                registration.OnRegister(from, register, isStuck: rebuild.IsLost);
                return true;
            case EccTypes.RegisterReply when EccRegisterReply.TryRead(message, out var registered):
                life.Follow(registration.OnReply(from.Id, registered, engine.NowMicros));
                return true;
            case EccTypes.SlotScan when EccSlotScan.TryRead(message, out var scan):
                engine.Health.Recovers(from.Id, engine.NowMicros);
                source.OnScan(from, scan);
                return true;
            case EccTypes.SlotScanReply when EccSlotScanReply.TryRead(message, out var shown):
                rebuild.OnScanReply(from.Id, shown, message.Length);
                return true;
            case EccTypes.Pull when EccPull.TryRead(message, out var pull):
                source.OnPull(from, pull);
                return true;
            case EccTypes.PullReply when EccPullReply.TryRead(message, out var pulled):
                rebuild.OnPullReply(from.Id, pulled, message.Length);
                return true;
            default:
                return false;
        }
    }
}
