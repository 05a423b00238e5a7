namespace Broker.Metadata.Fields;

/// <summary>The types of AMQP 0-9-1 field values, by the tag that RabbitMQ uses for each.</summary>
internal enum FieldKind : byte
{
    /// <summary>The table has no such field. Never encoded.</summary>
    Missing = 0,
    Bool = (byte)'t',
    I8 = (byte)'b',
    U8 = (byte)'B',
    I16 = (byte)'s',
    U16 = (byte)'u',
    I32 = (byte)'I',
    U32 = (byte)'i',
    I64 = (byte)'l',
    F32 = (byte)'f',
    F64 = (byte)'d',

    /// <summary>A decimal: one byte of scale, and four of value.</summary>
    Scaled = (byte)'D',

    /// <summary>A long string, which need not be valid UTF-8.</summary>
    Text = (byte)'S',
    Bytes = (byte)'x',

    /// <summary>Seconds since 1970.</summary>
    Timestamp = (byte)'T',
    Array = (byte)'A',
    Table = (byte)'F',
    Void = (byte)'V',
}
