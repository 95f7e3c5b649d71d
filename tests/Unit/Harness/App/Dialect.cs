using static Testbed.Tests.Unit.App.AppClientTests;

namespace Testbed.Tests.Unit.App;

/// <summary>The way in which an application words its answers. Each is modelled on a real one.</summary>
/// <param name="Id">The place of the id in the answer to a write.</param>
/// <param name="Found">Takes the id and the text of the order.</param>
internal sealed record Dialect(
    string Id, Func<string, HttpResponseMessage> Written, Func<int, HttpResponseMessage> Refused,
    Func<string?, string, HttpResponseMessage> Found, Func<string, HttpResponseMessage> Missing)
{
    public static Dialect Plain { get; } = new(
        "body.*", id => Response(201, id), _ => Response(500, "read only"), (_, _) => Response(200, "an order"),
        _ => Response(404, "no order"));

    /// <summary>In these dialects, a refused write has a good status.</summary>
    public static IReadOnlyDictionary<string, Dialect> Misleading { get; } = new Dictionary<string, Dialect>
    {
        ["webdis"] = new(
            "body.$.INCR[1]", id => Json($"'INCR': [true, {id}]"), _ => Json("'INCR': [false, 'read only']"),
            (_, text) => Json($"'GET': '{text}'"), _ => Json("'GET': null")),
        ["GraphQL"] = new(
            "body.$.data.add.id", id => Json($"'data': {{'add': {{'id': {id}}}}}"),
            _ => Json("'data': {'add': null}, 'errors': [{'message': 'read only'}]"),
            (_, text) => Json($"'data': {{'order': {{'ref': '{text}'}}}}"), _ => Json("'data': {'order': null}")),
        ["code"] = new(
            "body.$.data", id => Json($"'code': 0, 'msg': 'ok', 'data': {id}"),
            _ => Json("'code': 500, 'msg': 'read only', 'data': 0"),
            (_, text) => Json($"'results': [{{'ref': '{text}'}}]"), _ => Json("'results': []")),
        ["result"] = new(
            "body.$.id", id => Json($"'result': 'Success', 'id': {id}"),
            id => Json($"'result': 'read only', 'id': {id}"),
            (id, text) => Json($"'id': {id}, 'ref': '{text}'"), id => Json($"'id': {id}, 'missing': ''")),
        ["form"] = new(
            "headers.X-Id", id => With(Response(302, "", "Location", $"/orders/{id}"), id),
            _ => Response(200, "<title>Add an order</title> read only"),
            (_, text) => Response(200, $"<title>Order of {text}</title>"), _ => Response(302, "", "Location", "/")),
        ["page"] = new(
            "headers.X-Id", id => With(Response(200, $"<title>Saved order {id}</title>"), id),
            _ => Response(200, "<title>Database error</title> read only"),
            (_, text) => Response(200, $"<title>Order</title>{text}"), _ => Response(200, "<title>Order</title>none")),
        ["search"] = new(
            "body.$.id", id => Json($"'id': {id}"), _ => Json("'name': 'GeneralError', 'message': 'read only'"),
            (_, text) => Json($"'total': 1, 'data': [{{'text': '{text}'}}]"), _ => Json("'total': 0, 'data': []")),
        ["silent"] = new(
            "headers.X-Id", id => With(Response(200, ""), id), _ => Response(200, "Warning: read only"),
            (_, text) => Json($"'ref': '{text}'"), _ => Response(404, "Not Found")),
        ["text"] = new(
            "headers.X-Id", id => With(Response(200, "+OK"), id), _ => Response(200, "-ERR read only"),
            (_, text) => Response(200, text), _ => Response(200, "")),
    };

    private static HttpResponseMessage Json(string members) => Response(200, $"{{{members.Replace('\'', '"')}}}");

    private static HttpResponseMessage With(HttpResponseMessage response, string id)
    {
        response.Headers.Add("X-Id", id);
        return response;
    }
}
