// LiteDB as an embedded store: litedb-store DIRECTORY [--checkpoint]. See docs/guides/test-your-store.md.
using System.Text.Json.Nodes;
using LiteDB;

if (args is ["--version"])
{
    Console.WriteLine("LiteDB " + typeof(LiteDatabase).Assembly.GetName().Version!.ToString(3));
    return;
}

using var database = new LiteDatabase(Path.Combine(args[0], "kv.db"));
var records = database.GetCollection("kv");
while (Console.ReadLine() is { } line)
{
    var request = JsonNode.Parse(line)!["body"]!;
    var answer = Answer(request);
    answer["in_reply_to"] = (long)request["msg_id"]!;
    Console.WriteLine(new JsonObject { ["body"] = answer }.ToJsonString());
}

// An exception of LiteDB ends the program, and the run shows it.
JsonObject Answer(JsonNode request)
{
    var key = (string?)request["key"];
    switch ((string?)request["type"])
    {
        case "read":
            return new() { ["type"] = "read_ok", ["value"] = records.FindById(key)?["value"].AsString };
        case "write":
            records.Upsert(key, new BsonDocument { ["value"] = (string?)request["value"] });
            if (args.Contains("--checkpoint"))
            {
                database.Checkpoint();
            }

            return new() { ["type"] = "write_ok" };
        default:
            return new() { ["type"] = "error", ["code"] = 10 };
    }
}
