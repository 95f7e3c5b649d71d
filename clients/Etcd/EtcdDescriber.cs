using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Testbed.Operations;

namespace Testbed.Clients.Etcd;

/// <summary>Describes an etcd member. The answers to gRPC calls are in protobuf's JSON form.</summary>
internal static class EtcdDescriber
{
    public const string Status = "Status";
    public const string MemberList = "MemberList";

    /// <summary>A read of the member's own state. Its error shows whether a login is required.</summary>
    public const string Access = "Range";

    /// <summary>Current versions show their status only to some users. This slower page needs no login.</summary>
    public const string Variables = "/debug/vars";

    public static async Task<ServerDescription> DescribeAsync(AskServer ask, Detail detail)
    {
        var status = await ask(Status);
        if (status.Why is { Gap: Gap.Unreachable } away)
        {
            return ServerDescription.Of(away);
        }

        var server = status.IsKnown ? Of(StatusResponse.Parser.ParseJson(status.Value))
            : OfVariables((await ask(Variables)).Value, status.Why);
        if (detail == Detail.Role || server.Silence is not null)
        {
            return server;
        }

        var list = (await ask(MemberList)).Then<MemberListResponse>(json => MemberListResponse.Parser.ParseJson(json));
        if (list.Value?.Header is { } header)
        {
            server = server with
            {
                Cluster = Hex(header.ClusterId), Identity = Hex(header.MemberId),
                Process = server.Process.Value ?? ProcessOf(header),
            };
        }

        var access = await ask(Access);
        return server with
        {
            Members = list.Then<string[]>(
                each => each.Members.Select(member => Hex(member.ID)).Where(id => !server.Identity.Is(id)).ToArray()),
            Refusal = access.Why is { Gap: Gap.LoginRefused } ? access.Why : null,
        };
    }

    private static ServerDescription Of(StatusResponse status)
    {
        var header = status.Header ?? new ResponseHeader();
        return InRaft(Hex(header.MemberId), Hex(status.Leader), (long)status.RaftTerm) with
        {
            Cluster = Hex(header.ClusterId), Process = ProcessOf(header),
        };
    }

    /// <param name="why">The reason why the status is unknown.</param>
    private static ServerDescription OfVariables(string? json, Unknown why)
    {
        try
        {
            var raft = (JsonNode.Parse(json ?? "{}") as JsonObject)?["raft.status"] as JsonObject;
            if ((string?)raft?["id"] is { } id && (string?)raft["lead"] is { } leader && (long?)raft["term"] is { } term)
            {
                return InRaft(id, leader, term) with { Cluster = why, Process = why };
            }
        }
        catch (JsonException)
        {
            // A proxy has answered with a page of its own.
        }

        return ServerDescription.Of(why);
    }

    private static ServerDescription InRaft(string id, string leader, long term) => new()
    {
        Identity = id, Term = term, KeepsLog = true,
        Role = id == leader ? NodeRole.Primary : NodeRole.Replica,
        Primaries = leader == "0" ? [] : [new WritingServer(leader, leader)],
        Pending = leader == "0" ? "knows no primary" : null,
    };

    private static string ProcessOf(ResponseHeader header) => $"{Hex(header.ClusterId)} {Hex(header.MemberId)}";

    private static string Hex(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);
}
