using System.Net;
using System.Net.Sockets;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using DotNextStore;
using Microsoft.Extensions.Logging;

if (args is ["--version"])
{
    Console.WriteLine($"DotNext.Net.Cluster {typeof(RaftCluster).Assembly.GetName().Version?.ToString(3)}");
    return 0;
}

if (args is not [var data, var client, var peer, var self, var members]
    || !ushort.TryParse(client, out var clientPort) || !ushort.TryParse(peer, out var peerPort))
{
    Console.Error.WriteLine("usage: dotnext-store DIRECTORY CLIENT_PORT PEER_PORT OWN_ADDRESS ADDRESS,ADDRESS,...");
    return 2;
}

using var logging = LoggerFactory.Create(log => log.AddSimpleConsole(
    line => (line.SingleLine, line.UseUtcTimestamp, line.TimestampFormat) = (true, true, "HH:mm:ss.fff ")));
var configuration = new RaftCluster.TcpConfiguration(new IPEndPoint(IPAddress.Loopback, peerPort))
{
    PublicEndPoint = IPEndPoint.Parse(self),
    ColdStart = false,

    // The members never change, and each start names them all.
    ConfigurationStorage = null,

    // The defaults, 150 and 300 ms, are for machines that the nodes do not share.
    LowerElectionTimeout = 500,
    UpperElectionTimeout = 1000,
    RequestTimeout = TimeSpan.FromMilliseconds(1500),
    LoggerFactory = logging,
};
var initial = ((InMemoryClusterConfigurationStorage<EndPoint>)configuration.ConfigurationStorage!)
    .CreateInitialConfigurationBuilder();
foreach (var member in members.Split(','))
{
    initial.Add(IPEndPoint.Parse(member));
}

initial.Build();

await using var table = new Table(new DirectoryInfo(Path.Combine(data, "snapshots")));
await table.RestoreAsync();
await using var wal = new WriteAheadLog(new() { Location = Path.Combine(data, "log") }, table);
await using var cluster = new RaftCluster(configuration) { AuditTrail = wal };
cluster.LeaderChanged += (_, leader) => Console.WriteLine(
    $"{DateTime.UtcNow:HH:mm:ss.fff} term {cluster.AuditTrail.Term}, leader {leader?.EndPoint}, "
    + $"last entry {wal.LastEntryIndex}, committed {wal.LastCommittedEntryIndex}");
await cluster.StartAsync();

var commands = new Commands(cluster, table);
using var listener = new TcpListener(IPAddress.Loopback, clientPort);
listener.Start();
while (true)
{
    _ = RespConnection.ServeAsync(await listener.AcceptSocketAsync(), commands.AnswerAsync);
}
