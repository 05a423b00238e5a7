using System.Buffers;
using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Broker.Chaos.Histories.Storage;

/// <summary>The value of an operation in a few bytes. The encoding never leaves the process.</summary>
internal static class ValueCodec
{
    private enum Tag
    {
        Nothing,
        Steps,
        Keys,
        Offsets,
        Leaders,
        Register,
        Told,
    }

    public static Contents ContentsOf(OperationValue value)
    {
        if (value is not Steps steps)
            return value is Register ? Contents.Register : Contents.None;

        Contents contents = steps.All.Length > 1 ? Contents.SeveralSteps : Contents.None;
        foreach (Step step in steps.All)
            contents |= step is Send ? Contents.Sends : Contents.Polls;
        return contents;
    }

    public static void Write(ArrayBufferWriter<byte> to, OperationValue value)
    {
        switch (value)
        {
            case Nothing:
                to.WriteNumber((int)Tag.Nothing);
                break;
            case Steps steps:
                to.WriteNumber((int)Tag.Steps);
                WriteSteps(to, steps.All);
                break;
            case Keys keys:
                to.WriteNumber((int)Tag.Keys);
                to.WriteNumber(keys.All.Length);
                foreach (int key in keys.All)
                    to.WriteNumber(key);
                to.WriteNumber(keys.FromBeginning ? 1 : 0);
                break;
            case Offsets offsets:
                to.WriteNumber((int)Tag.Offsets);
                WriteMap(to, offsets.ByKey, Varints.WriteNumber);
                break;
            case Leaders leaders:
                to.WriteNumber((int)Tag.Leaders);
                WriteMap(to, leaders.ByKey, (bytes, leader) => bytes.WriteNumber(leader));
                break;
            case Register register:
                to.WriteNumber((int)Tag.Register);
                to.WriteNumber(register.Key);
                WriteOptional(to, register.Value);
                break;
            case Told told:
                to.WriteNumber((int)Tag.Told);
                to.WriteText(told.Text);
                break;
            default:
                throw new ArgumentException($"A history cannot store a {value.GetType().Name}.", nameof(value));
        }
    }

    public static OperationValue Read(ReadOnlySpan<byte> from) => (Tag)from.ReadInt() switch
    {
        Tag.Steps => ReadSteps(from),
        Tag.Keys => ReadKeys(from),
        Tag.Offsets => new Offsets(ReadMap(ref from, Varints.ReadLong)),
        Tag.Leaders => new Leaders(ReadMap(ref from, Varints.ReadInt)),
        Tag.Register => new Register(from.ReadInt(), ReadOptional(ref from)),
        Tag.Told => new Told(from.ReadText()),
        _ => Nothing.Value,
    };

    /// <summary>Reads only the sends of a value that is <see cref="Steps"/>.</summary>
    public static List<Send> ReadSends(ReadOnlySpan<byte> from)
    {
        from.ReadInt();
        int count = from.ReadInt();
        List<Send> sends = new(count);
        for (int at = 0; at < count; at++)
        {
            if (ReadSend(ref from) is { } send)
                sends.Add(send);
        }

        return sends;
    }

    // The records of the polls come after all steps, so that the sends can be read without them.
    private static void WriteSteps(ArrayBufferWriter<byte> to, ImmutableArray<Step> steps)
    {
        to.WriteNumber(steps.Length);
        foreach (Step step in steps)
        {
            WriteOptional(to, (step as Send)?.Key);
            if (step is Send send)
            {
                to.WriteNumber(send.Value);
                WriteOptional(to, send.Offset);
            }
        }

        foreach (Step step in steps)
        {
            if (step is Poll poll)
                WriteMap(to, poll.ByKey, WriteRecords);
        }
    }

    private static Steps ReadSteps(ReadOnlySpan<byte> from)
    {
        var steps = new Step[from.ReadInt()];
        for (int at = 0; at < steps.Length; at++)
            steps[at] = ReadSend(ref from) ?? (Step)Poll.Empty;
        for (int at = 0; at < steps.Length; at++)
        {
            if (steps[at] is Poll && ReadMap(ref from, ReadRecords) is { IsEmpty: false } byKey)
                steps[at] = new Poll(byKey);
        }

        return new Steps(ImmutableCollectionsMarshal.AsImmutableArray(steps));
    }

    private static Send? ReadSend(ref ReadOnlySpan<byte> from) =>
        ReadOptional(ref from) is { } key ? new Send((int)key, from.ReadLong(), ReadOptional(ref from)) : null;

    private static Keys ReadKeys(ReadOnlySpan<byte> from)
    {
        int[] keys = new int[from.ReadInt()];
        for (int at = 0; at < keys.Length; at++)
            keys[at] = from.ReadInt();
        return new Keys([.. keys], from.ReadInt() == 1);
    }

    private static void WriteRecords(ArrayBufferWriter<byte> to, ImmutableArray<PlacedValue> records)
    {
        to.WriteNumber(records.Length);
        PlacedValue before = default;
        foreach (PlacedValue record in records)
        {
            to.WriteNumber(record.Offset - before.Offset);
            to.WriteNumber(record.Value - before.Value);
            before = record;
        }
    }

    private static ImmutableArray<PlacedValue> ReadRecords(ref ReadOnlySpan<byte> from)
    {
        var records = new PlacedValue[from.ReadInt()];
        PlacedValue before = default;
        for (int at = 0; at < records.Length; at++)
            before = records[at] = new PlacedValue(before.Offset + from.ReadLong(), before.Value + from.ReadLong());
        return ImmutableCollectionsMarshal.AsImmutableArray(records);
    }

    private static void WriteOptional(ArrayBufferWriter<byte> to, long? number)
    {
        to.WriteNumber(number is null ? 0 : 1);
        if (number is { } known)
            to.WriteNumber(known);
    }

    private static long? ReadOptional(ref ReadOnlySpan<byte> from) => from.ReadInt() == 0 ? null : from.ReadLong();

    private static void WriteMap<T>(
        ArrayBufferWriter<byte> to, ImmutableSortedDictionary<int, T> map, Action<ArrayBufferWriter<byte>, T> write)
    {
        to.WriteNumber(map.Count);
        foreach ((int key, T value) in map)
        {
            to.WriteNumber(key);
            write(to, value);
        }
    }

    private static ImmutableSortedDictionary<int, T> ReadMap<T>(ref ReadOnlySpan<byte> from, Reader<T> read)
    {
        ImmutableSortedDictionary<int, T> map = ImmutableSortedDictionary<int, T>.Empty;
        for (int count = from.ReadInt(); count > 0; count--)
            map = map.Add(from.ReadInt(), read(ref from));
        return map;
    }

    private delegate T Reader<out T>(ref ReadOnlySpan<byte> from);
}
