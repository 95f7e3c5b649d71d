using CsCheck;
using Testbed.Operations;
using Testbed.Raft;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Raft;

/// <summary>Runs the client against a model of a healthy leader, which has the real limits on bytes.</summary>
public sealed class LargeValueTests
{
    private const int MiB = 1024 * 1024;

    private static readonly byte[] Zeros = new byte[Limits.ValueBytes];

    private static readonly int[] Sizes = [100, 70_000, MiB, 4 * MiB, Limits.ValueBytes];

    private static readonly Gen<(bool IsWrite, int Bytes)[]> Bursts =
        Gen.Select(Gen.Bool, Gen.Int[0, Sizes.Length - 1].Select(size => Sizes[size])).Array[1, 100];

    [Fact]
    public void A_healthy_leader_refuses_no_write_and_the_client_fails_no_operation_whatever_the_sizes() =>
        Bursts.Sample(burst =>
        {
            var leader = new Leader(uncommittedOfOthers: 0);

            leader.Serve(burst);

            Assert.Equal(burst.Select(_ => Outcome.Ok), leader.Outcomes);
            Assert.Equal(0, leader.RefusedWrites);
        }, iter: 10, threads: 1);

    [Fact]
    public void Large_writes_succeed_when_other_clients_use_up_the_leaders_limit()
    {
        var leader = new Leader(uncommittedOfOthers: 60 * MiB);

        leader.Serve([.. Enumerable.Repeat((true, 2 * MiB), 20)]);

        Assert.Equal(Enumerable.Repeat(Outcome.Ok, 20), leader.Outcomes);
        Assert.NotEqual(0, leader.RefusedWrites);
    }

    [Fact]
    public void Large_reads_succeed_although_the_client_sends_them_before_it_knows_their_size()
    {
        var leader = new Leader(uncommittedOfOthers: 0);

        leader.Serve([.. Enumerable.Repeat((false, Limits.ValueBytes), 24)]);

        Assert.Equal(Enumerable.Repeat(Outcome.Ok, 24), leader.Outcomes);
        Assert.Equal(24 - 16, leader.RefusedReads);
    }

    [Fact]
    public void A_client_without_a_session_does_not_ask_for_ticks_while_its_reads_are_held_back()
    {
        var leader = new Leader(uncommittedOfOthers: 0);
        leader.Serve([(false, Limits.ValueBytes)]);

        for (var slot = 0; slot < 4; slot++)
        {
            leader.Submit(slot, isWrite: false, Limits.ValueBytes, deadlineMicros: 10_000_000);
        }

        Assert.NotEqual(0, leader.ClientDueMicros);
    }

    [Fact]
    public void Large_writes_keep_their_goodput_in_a_lasting_overload()
    {
        var leader = new Leader(uncommittedOfOthers: 0);

        leader.ServeHalfOfTheLoad(answers: 500);

        Assert.InRange(leader.Outcomes.Count(outcome => outcome == Outcome.Ok), 450, 500);
    }

    /// <summary>Answers all requests of one round together, as a leader does that commits them in one batch.</summary>
    private sealed class Leader(long uncommittedOfOthers) : IClientOutput
    {
        private const long ResponseLimit = 256L * MiB;

        private static readonly long UncommittedLimit =
            new RaftOptions { Self = default, Nodes = 1, Seed = 1 }.UncommittedBytes;

        private readonly RaftClientCore _client =
            new(new RaftClientOptions { Nodes = 1, Seed = 1, MaxInFlight = 1000 });

        private readonly byte[] _request = new byte[Limits.MessageBytes];
        private readonly byte[] _reply = new byte[Limits.MessageBytes];
        private readonly List<KvReply> _replies = [];
        private long _uncommitted;
        private long _unread;

        public List<Outcome> Outcomes { get; } = [];

        public int RefusedWrites { get; private set; }

        public int RefusedReads { get; private set; }

        public long ClientDueMicros => _client.DueMicros;

        public void Submit(int slot, bool isWrite, int bytes, long deadlineMicros)
        {
            // A read's key is the size of its value.
            var operation = new ClientOperation(
                isWrite ? KvKind.Put : KvKind.Get, BitConverter.GetBytes(bytes),
                Zeros.AsMemory(0, isWrite ? bytes : 0), 0, deadlineMicros);
            _client.Submit(slot, operation with { SparesBusyNodes = true }, this);
        }

        public void Serve((bool IsWrite, int Bytes)[] burst)
        {
            Connect();
            for (var slot = 0; slot < burst.Length; slot++)
            {
                Submit(slot, burst[slot].IsWrite, burst[slot].Bytes, deadlineMicros: 10_000_000);
            }

            for (long now = 0; Outcomes.Count < burst.Length; now += 10_000)
            {
                KvReply[] round = [.. _replies];
                _replies.Clear();
                _uncommitted = 0;
                _unread = 0;
                foreach (var reply in round)
                {
                    _client.Receive(default, _reply.AsMemory(0, reply.Write(_reply)), this);
                }

                _client.Tick(new CoreTime(now, 0), this);
            }
        }

        /// <summary>Every 10 ms, two writes with a timeout of a second arrive, and one request is answered.</summary>
        public void ServeHalfOfTheLoad(int answers)
        {
            Connect();
            for (var step = 0; step < answers; step++)
            {
                var now = step * 10_000L;
                _uncommitted = 0;
                _client.Tick(new CoreTime(now, 0), this);
                Submit(2 * step, isWrite: true, MiB, now + 1_000_000);
                Submit((2 * step) + 1, isWrite: true, MiB, now + 1_000_000);

                var oldest = _replies[0];
                _replies.RemoveAt(0);
                _client.Receive(default, _reply.AsMemory(0, oldest.Write(_reply)), this);
            }
        }

        Span<byte> IClientOutput.Begin(NodeId to, int maxBytes) => _request;

        void IClientOutput.End(int writtenBytes)
        {
            if (KvRequest.TryRead(_request.AsMemory(0, writtenBytes), out var request))
            {
                _replies.Add(Answer(request));
            }
        }

        void IClientOutput.Complete(int slot, in ClientResult result) => Outcomes.Add(result.Outcome);

        void IClientOutput.Node(NodeId node, ReadOnlySpan<byte> address) => Assert.Fail("there is only one node");

        private void Connect()
        {
            var claim = new RaftMessage { Kind = RaftMessageKind.LeaderInfo, Term = 1, Leads = true };
            _client.LinkUp(default, this);
            _client.Receive(default, TestNode.Encode(claim), this);
        }

        private KvReply Answer(in KvRequest request)
        {
            var ok = new KvReply(request.CorrelationId, KvStatus.Ok, 0, default, default);
            if (request.Kind == KvKind.OpenSession)
            {
                return ok with { Value = BitConverter.GetBytes(1UL) };
            }

            if (request.IsWrite)
            {
                if (uncommittedOfOthers + _uncommitted + request.Value.Length > UncommittedLimit)
                {
                    RefusedWrites++;
                    return KvReply.Overloaded(request.CorrelationId);
                }

                _uncommitted += request.Value.Length;
                return ok;
            }

            var bytes = BitConverter.ToInt32(request.Key.Span);
            if (_unread + bytes > ResponseLimit)
            {
                RefusedReads++;
                return KvReply.Overloaded(request.CorrelationId);
            }

            _unread += bytes;
            return ok with { Value = Zeros.AsMemory(0, bytes) };
        }
    }
}
