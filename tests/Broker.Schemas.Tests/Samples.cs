using System.Text;

namespace Broker.Schemas.Tests;

/// <summary>A varied schema and a record of each format, and shorthands for tests.</summary>
internal static class Samples
{
    public const string AvroOrder = """
        {
          "type": "record", "name": "Order", "namespace": "shop", "doc": "Bestellung für Kunden",
          "fields": [
            {"name": "id", "type": "long"},
            {"name": "note", "type": ["null", "string"], "default": null},
            {"name": "state", "type": {"type": "enum", "name": "State", "symbols": ["NEW", "PAID"]}, "default": "NEW"},
            {"name": "lines", "type": {"type": "array", "items": {"type": "record", "name": "Line", "fields": [
              {"name": "sku", "type": "string"},
              {"name": "price", "type": {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}}]}}},
            {"name": "tags", "type": {"type": "map", "values": ["int", "double", "boolean"]}, "default": {}},
            {"name": "hash", "type": {"type": "fixed", "name": "Hash", "size": 2}, "default": "ab"},
            {"name": "parent", "type": ["null", "Order"], "default": null}
          ]
        }
        """;

    public const string AvroRecord =
        """{"id":7,"note":"né","state":"PAID","lines":[{"sku":"a","price":-12.50}],""" +
        """ "tags":{"n":{"int":1},"x":{"double":"NaN"}},"hash":"ÿa","parent":null}""";

    public const string ProtoOrder = """
        syntax = "proto3";
        package shop;
        import "google/protobuf/timestamp.proto";
        option csharp_namespace = "Shop";
        message Order {
          int64 order_id = 1;
          optional string note = 2 [json_name = "remark", deprecated = true];
          map<string, Line> by_sku = 3;
          message Line { string sku = 1; double price = 2; }
          repeated Line lines = 4;
          repeated sint32 deltas = 5;
          oneof payment { string card = 6; bytes token = 7; }
          State state = 8;
          google.protobuf.Timestamp placed = 9;
          Order parent = 1000;
          reserved 20 to 29, 31;
          reserved "old";
        }
        enum State { NEW = 0; PAID = 1; }
        service Shop { rpc Place(Order) returns (stream Order.Line); }
        """;

    public const string ProtoRecord =
        """{"orderId":"7","remark":"né","bySku":{"a":{"sku":"a","price":0}},"lines":[{"sku":"b","price":1.5}],""" +
        """ "deltas":[-1,2],"token":"AQI=","state":"PAID","placed":"2030-01-31T12:00:00.250Z"}""";

    public const string JsonOrder = """
        {
          "$schema": "https://json-schema.org/draft/2020-12/schema",
          "title": "Order", "type": "object", "required": ["id"], "unevaluatedProperties": false,
          "properties": {
            "id": {"type": "integer", "minimum": 1},
            "note": {"type": ["string", "null"], "maxLength": 20, "pattern": "^(n|x)+.$"},
            "state": {"enum": ["NEW", "PAID"]},
            "lines": {"type": "array", "uniqueItems": true, "items": {"$ref": "#/$defs/line"}},
            "parent": {"oneOf": [{"type": "null"}, {"$ref": "#"}]}
          },
          "$defs": {"line": {"properties": {"price": {"multipleOf": 0.01}}, "if": {"required": ["sku"]}, "then": true}}
        }
        """;

    public const string JsonRecord = """{"id":7,"note":"né","state":"PAID","lines":[{"price":0.07}],"parent":null}""";

    public static TheoryData<SchemaFormat> Formats => [SchemaFormat.Avro, SchemaFormat.Protobuf, SchemaFormat.Json];

    public static (string Schema, string Record) Of(SchemaFormat format) => format switch
    {
        SchemaFormat.Avro => (AvroOrder, AvroRecord.Replace(" ", "")),
        SchemaFormat.Protobuf => (ProtoOrder, ProtoRecord.Replace(" ", "")),
        _ => (JsonOrder, JsonRecord),
    };

    /// <summary>Single quotes stand for double quotes, here and in <see cref="Encode"/>.</summary>
    public static ParsedSchema Parse(
        SchemaFormat format, string text, params (string Name, string Text)[] references) =>
        ParsedSchema.Parse(
            format, Quoted(text), [.. references.Select(each => new NamedSchema(each.Name, Quoted(each.Text)))]);

    public static string Quoted(string text) => text.Replace('\'', '"');

    public static byte[] Utf8(string json) => Encoding.UTF8.GetBytes(Quoted(json));

    public static byte[] Encode(this ParsedSchema schema, string json, string? message = null) =>
        schema.FromJson(Utf8(json), message);

    public static string Decode(this ParsedSchema schema, byte[] payload) =>
        Encoding.UTF8.GetString(schema.ToJson(payload));

    public static string Times(string text, int count) => string.Concat(Enumerable.Repeat(text, count));

    public static string Each(int count, Func<int, string> item, string separator = ",") =>
        string.Join(separator, Enumerable.Range(0, count).Select(item));

    public static T Pick<T>(this Random random, params T[] items) => items[random.Next(items.Length)];

    /// <summary>Expects no incompatibility for null, and otherwise one that starts with the text.</summary>
    public static void AssertVerdict(ParsedSchema reader, ParsedSchema writer, string? expected)
    {
        var found = reader.CheckCanRead(writer);
        if (expected is null)
        {
            Assert.Empty(found);
        }
        else
        {
            Assert.StartsWith(expected, Assert.Single(found).ToString(), StringComparison.Ordinal);
        }
    }

    public static void AssertRefused(Func<object> parse, string expected) =>
        Assert.Contains(expected, Assert.Throws<SchemaException>(parse).Message, StringComparison.Ordinal);

    public static void AssertFault(PayloadError? error, string? expected)
    {
        if (expected is null)
        {
            Assert.Null(error);
        }
        else
        {
            Assert.StartsWith(expected, error?.ToString(), StringComparison.Ordinal);
        }
    }
}
