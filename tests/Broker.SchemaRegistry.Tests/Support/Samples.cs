using System.Text.Json;
using Broker.Schemas;

namespace Broker.SchemaRegistry.Tests.Support;

internal static class Samples
{
    public const string Proto = """
        syntax = "proto3";
        package shop;
        message Order { int64 id = 1; string note = 2; }
        message Refund { string reason = 1; }
        """;

    public const string JsonOrder = """
        {"title":"Order","type":"object","properties":{"id":{"type":"integer"}},"required":["id"]}
        """;

    public static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>An Avro record of fields such as "id:long", or "id:long=0" with a default.</summary>
    public static string AvroOf(string name, params string[] fields) =>
        $$"""{"type":"record","name":"{{name}}","fields":[{{string.Join(',', fields.Select(Field))}}]}""";

    public static SchemaRequest Record(string name, params string[] fields) =>
        new(SchemaFormat.Avro, AvroOf(name, fields));

    /// <summary>The body of a registration.</summary>
    public static string Body(string schema, string type = "AVRO") =>
        JsonSerializer.Serialize(new { schema, schemaType = type });

    private static string Field(string field) => field.Split(':', '=') switch
    {
        [var name, var type] => $$"""{"name":"{{name}}","type":"{{type}}"}""",
        var parts => $$"""{"name":"{{parts[0]}}","type":"{{parts[1]}}","default":{{parts[2]}} }""",
    };
}
