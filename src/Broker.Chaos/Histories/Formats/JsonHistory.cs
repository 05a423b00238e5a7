using System.Buffers;
using System.Collections.Immutable;
using System.Text.Json;

namespace Broker.Chaos.Histories.Formats;

/// <summary>
/// A history as JSON lines, with the names and shapes of <see cref="EdnHistory"/>:
/// <c>{"index":4,"time":81200,"process":1,"type":"ok","f":"send","value":[["send",0,[17,3]]]}</c>.
/// </summary>
internal static class JsonHistory
{
    private const string Nemesis = "nemesis";
    private const string FromBeginning = "seek-to-beginning?";

    public static void Write(History history, Stream to)
    {
        // A writer on the stream itself would flush that after every line.
        ArrayBufferWriter<byte> line = new();
        using Utf8JsonWriter json = new(line);
        foreach (Operation operation in history.Operations)
        {
            Write(json, operation);
            json.Flush();
            line.Write("\n"u8);
            to.Write(line.WrittenSpan);
            line.ResetWrittenCount();
            json.Reset();
        }
    }

    public static Operation Parse(string line)
    {
        using JsonDocument document = JsonDocument.Parse(line);
        JsonElement json = document.RootElement;
        JsonElement process = json.GetProperty("process");
        string function = json.GetProperty("f").GetString()!;
        return new Operation(
            json.GetProperty("index").GetInt64(),
            json.GetProperty("time").GetInt64(),
            process.ValueKind == JsonValueKind.String ? Operation.Nemesis : process.GetInt32(),
            Enum.Parse<OperationType>(json.GetProperty("type").GetString()!, ignoreCase: true),
            function,
            ValueOf(function, json),
            json.TryGetProperty("error", out JsonElement error) ? error.GetString() : null)
        {
            IsCorrupt = json.TryGetProperty("corrupt", out _),
        };
    }

    private static void Write(Utf8JsonWriter json, Operation operation)
    {
        json.WriteStartObject();
        json.WriteNumber("index", operation.Index);
        json.WriteNumber("time", operation.Time);
        if (operation.Process == Operation.Nemesis)
        {
            json.WriteString("process", Nemesis);
        }
        else
        {
            json.WriteNumber("process", operation.Process);
        }

        json.WriteString("type", operation.Type.ToString().ToLowerInvariant());
        json.WriteString("f", operation.Function);
        json.WritePropertyName("value");
        Write(json, operation.Value, operation.Type);
        if (operation.Value is Keys { FromBeginning: true })
        {
            json.WriteBoolean(FromBeginning, true);
        }

        if (operation.Error is { } error)
        {
            json.WriteString("error", error);
            if (operation.IsCorrupt)
                json.WriteBoolean("corrupt", true);
        }

        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, OperationValue value, OperationType type)
    {
        switch (value)
        {
            case Steps steps:
                WriteArray(json, steps.All, step => Write(json, step, type));
                break;
            case Keys keys:
                WriteArray(json, keys.All, json.WriteNumberValue);
                break;
            case Offsets offsets:
                WriteMap(json, offsets.ByKey, json.WriteNumberValue);
                break;
            case Leaders leaders:
                WriteMap(json, leaders.ByKey, json.WriteNumberValue);
                break;
            case Register register:
                json.WriteStartArray();
                json.WriteNumberValue(register.Key);
                WriteOrNull(json, register.Value);
                json.WriteEndArray();
                break;
            case Told told:
                json.WriteStringValue(told.Text);
                break;
            default:
                json.WriteNullValue();
                break;
        }
    }

    private static void Write(Utf8JsonWriter json, Step step, OperationType type)
    {
        json.WriteStartArray();
        switch (step)
        {
            case Send send:
                json.WriteStringValue(Functions.Send);
                json.WriteNumberValue(send.Key);
                if (type == OperationType.Invoke)
                {
                    json.WriteNumberValue(send.Value);
                }
                else
                {
                    json.WriteStartArray();
                    WriteOrNull(json, send.Offset);
                    json.WriteNumberValue(send.Value);
                    json.WriteEndArray();
                }

                break;
            case Poll poll:
                json.WriteStringValue(Functions.Poll);
                if (type != OperationType.Invoke)
                {
                    WriteMap(json, poll.ByKey, values => WriteArray(json, values, placed => Write(json, placed)));
                }

                break;
        }

        json.WriteEndArray();
    }

    private static void Write(Utf8JsonWriter json, PlacedValue placed)
    {
        json.WriteStartArray();
        json.WriteNumberValue(placed.Offset);
        json.WriteNumberValue(placed.Value);
        json.WriteEndArray();
    }

    private static void WriteOrNull(Utf8JsonWriter json, long? number)
    {
        if (number is { } known)
        {
            json.WriteNumberValue(known);
        }
        else
        {
            json.WriteNullValue();
        }
    }

    private static void WriteArray<T>(Utf8JsonWriter json, ImmutableArray<T> all, Action<T> write)
    {
        json.WriteStartArray();
        foreach (T each in all)
        {
            write(each);
        }

        json.WriteEndArray();
    }

    private static void WriteMap<T>(Utf8JsonWriter json, ImmutableSortedDictionary<int, T> byKey, Action<T> write)
    {
        json.WriteStartObject();
        foreach ((int key, T value) in byKey)
        {
            json.WritePropertyName(key.ToString(System.Globalization.CultureInfo.InvariantCulture));
            write(value);
        }

        json.WriteEndObject();
    }

    private static OperationValue ValueOf(string function, JsonElement operation)
    {
        JsonElement value = operation.GetProperty("value");
        return value.ValueKind switch
        {
            JsonValueKind.Null => Nothing.Value,
            JsonValueKind.String => new Told(value.GetString()!),
            JsonValueKind.Object when function == Functions.Leaders =>
                new Leaders(MapOf(value, each => each.GetInt32())),
            JsonValueKind.Object => new Offsets(MapOf(value, each => each.GetInt64())),
            _ when function is Functions.Read or Functions.Write || Jobs.IsOperation(function) =>
                new Register(value[0].GetInt32(), NumberOf(value[1])),
            _ when function is Functions.Send or Functions.Poll or Functions.Txn =>
                new Steps([.. value.EnumerateArray().Select(StepOf)]),
            _ => new Keys(
                [.. value.EnumerateArray().Select(key => key.GetInt32())],
                operation.TryGetProperty(FromBeginning, out JsonElement seek) && seek.GetBoolean()),
        };
    }

    private static Step StepOf(JsonElement step)
    {
        if (step[0].GetString() == Functions.Poll)
        {
            return step.GetArrayLength() == 1 ? Poll.Empty : new Poll(MapOf(step[1], PlacedOf));
        }

        JsonElement sent = step[2];
        return sent.ValueKind == JsonValueKind.Number
            ? new Send(step[1].GetInt32(), sent.GetInt64())
            : new Send(step[1].GetInt32(), sent[1].GetInt64(), NumberOf(sent[0]));
    }

    private static ImmutableArray<PlacedValue> PlacedOf(JsonElement pairs) =>
        [.. pairs.EnumerateArray().Select(pair => new PlacedValue(pair[0].GetInt64(), pair[1].GetInt64()))];

    private static long? NumberOf(JsonElement number) =>
        number.ValueKind == JsonValueKind.Null ? null : number.GetInt64();

    private static ImmutableSortedDictionary<int, T> MapOf<T>(JsonElement map, Func<JsonElement, T> read) =>
        map.EnumerateObject().ToImmutableSortedDictionary(
            each => int.Parse(each.Name, System.Globalization.CultureInfo.InvariantCulture), each => read(each.Value));
}
