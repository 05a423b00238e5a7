using System.Collections.Immutable;
using System.Globalization;

namespace Broker.Chaos.Histories.Formats;

/// <summary>
/// A history as Jepsen writes its own, so that the checker of its Kafka workload (jepsen.tests.kafka) can judge it too:
/// <c>{:index 4, :time 81200, :process 1, :type :ok, :f :send, :value [[:send 0 [17 3]]]}</c>.
/// </summary>
internal static class EdnHistory
{
    public static void Write(History history, TextWriter to)
    {
        foreach (Operation operation in history.Operations)
        {
            Write(to, operation);
            to.Write('\n');
        }
    }

    /// <summary>What one operation was about.</summary>
    public static string ValueOf(Operation operation)
    {
        using StringWriter text = new(CultureInfo.InvariantCulture);
        Write(text, operation.Value, operation.Type);
        return text.ToString();
    }

    private static void Write(TextWriter to, Operation operation)
    {
        to.Write(string.Create(
            CultureInfo.InvariantCulture, $"{{:index {operation.Index}, :time {operation.Time}, :process "));
        Write(to, operation.Process == Operation.Nemesis ? ":nemesis" : Number(operation.Process));
        Write(to, $", :type :{operation.Type.ToString().ToLowerInvariant()}, :f :{operation.Function}, :value ");
        Write(to, operation.Value, operation.Type);
        if (operation.Value is Keys { FromBeginning: true })
        {
            to.Write(", :seek-to-beginning? true");
        }

        if (operation.Error is { } error)
        {
            to.Write(", :error ");
            WriteQuoted(to, error);
        }

        to.Write('}');
    }

    private static void Write(TextWriter to, OperationValue value, OperationType type)
    {
        switch (value)
        {
            case Steps steps:
                WriteVector(to, steps.All, step => Write(to, step, type));
                break;
            case Keys keys:
                WriteVector(to, keys.All, key => Write(to, Number(key)));
                break;
            case Offsets offsets:
                WriteMap(to, offsets.ByKey, offset => Write(to, Number(offset)));
                break;
            case Leaders leaders:
                WriteMap(to, leaders.ByKey, leader => Write(to, Number(leader)));
                break;
            case Register register:
                Write(to, $"[{Number(register.Key)} {NumberOrNil(register.Value)}]");
                break;
            case Told told:
                WriteQuoted(to, told.Text);
                break;
            default:
                to.Write("nil");
                break;
        }
    }

    private static void Write(TextWriter to, Step step, OperationType type)
    {
        switch (step)
        {
            case Send send when type == OperationType.Invoke:
                Write(to, $"[:send {Number(send.Key)} {Number(send.Value)}]");
                break;
            case Send send:
                Write(to, $"[:send {Number(send.Key)} [{NumberOrNil(send.Offset)} {Number(send.Value)}]]");
                break;
            case Poll when type == OperationType.Invoke:
                to.Write("[:poll]");
                break;
            case Poll poll:
                to.Write("[:poll ");
                WriteMap(to, poll.ByKey, values => WriteVector(
                    to, values, placed => Write(to, $"[{Number(placed.Offset)} {Number(placed.Value)}]")));
                to.Write(']');
                break;
        }
    }

    private static void WriteVector<T>(TextWriter to, ImmutableArray<T> all, Action<T> write)
    {
        to.Write('[');
        for (int at = 0; at < all.Length; at++)
        {
            to.Write(at == 0 ? "" : " ");
            write(all[at]);
        }

        to.Write(']');
    }

    private static void WriteMap<T>(TextWriter to, ImmutableSortedDictionary<int, T> byKey, Action<T> write)
    {
        string before = "{";
        foreach ((int key, T value) in byKey)
        {
            Write(to, $"{before}{Number(key)} ");
            write(value);
            before = ", ";
        }

        to.Write(byKey.IsEmpty ? "{}" : "}");
    }

    private static void WriteQuoted(TextWriter to, string text)
    {
        to.Write('"');
        to.Write(text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)
            .Replace("\n", "\\n", StringComparison.Ordinal).Replace("\r", "\\r", StringComparison.Ordinal));
        to.Write('"');
    }

    private static void Write(TextWriter to, string text) => to.Write(text);

    private static string NumberOrNil(long? number) => number is { } known ? Number(known) : "nil";

    private static string Number(long number) => number.ToString(CultureInfo.InvariantCulture);
}
