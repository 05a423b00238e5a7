using Avro;
using Avro.Generic;
using Newtonsoft.Json;

namespace Broker.Interop.Tests.Schemas;

/// <summary>What every client sends in every format. Version 2 of each schema adds the note.</summary>
internal sealed record Order(string Id, int Cents, string Note)
{
    /// <summary>The record of one writer and version.</summary>
    public static Order Of(string writer, int version) =>
        new($"{writer}-{version}", -100 * version, version == 1 ? "" : "größer");

    public static RecordSchema AvroSchema(int version) => (RecordSchema)Schema.Parse($$"""
        {"type":"record","name":"shop.Order","fields":[{"name":"id","type":"string"},{"name":"cents","type":"int"}
         {{(version == 1 ? "" : """,{"name":"note","type":"string","default":""}""")}}]}
        """);

    public static Order From(GenericRecord record) => new(
        (string)record["id"], (int)record["cents"], record.TryGetValue("note", out object? note) ? (string)note : "");

    public static Order From(JsonOrderWithNote json) => new(json.Id, json.Cents, json.Note ?? "");

    public GenericRecord ToAvro(int version)
    {
        GenericRecord record = new(AvroSchema(version));
        record.Add("id", Id);
        record.Add("cents", Cents);
        if (version > 1)
            record.Add("note", Note);
        return record;
    }

    public JsonOrder ToJson1() => new(Id, Cents);

    public JsonOrderWithNote ToJson2() => new(Id, Cents, Note);
}

/// <summary>The attributes are for Confluent's serializer. Ours uses camel case by default.</summary>
internal sealed record JsonOrder([property: JsonProperty("id")] string Id, [property: JsonProperty("cents")] int Cents);

/// <summary>Confluent's deserializer validates the object that it made, so a missing note must not be null.</summary>
internal sealed record JsonOrderWithNote(
    [property: JsonProperty("id")] string Id,
    [property: JsonProperty("cents")] int Cents,
    [property: JsonProperty("note", NullValueHandling = NullValueHandling.Ignore)] string? Note = null);
