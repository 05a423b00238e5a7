using System.Text;

namespace Broker.Protocol.Records;

/// <summary>Collects the delay and expiry headers of one record.</summary>
internal struct ScheduleHeaders
{
    /// <summary>Longer than every valid name and value, so a field can be cut to this length.</summary>
    public const int FieldBytes = MaxDigits + 1;

    private const int MaxDigits = 18;

    private long? _deliverAt;
    private long? _delay;
    private long? _expiresAt;
    private long? _timeToLive;
    private string? _malformed;

    public bool IsPresent { get; private set; }

    public void Add(scoped ReadOnlySpan<byte> key, scoped ReadOnlySpan<byte> value)
    {
        if (!key.StartsWith("broker-"u8))
            return;
        if (TryRead(QueueHeaders.DeliverAt, key, value, out long number))
            _deliverAt = Math.Max(_deliverAt ?? number, number);
        else if (TryRead(QueueHeaders.Delay, key, value, out number))
            _delay = Math.Max(_delay ?? number, number);
        else if (TryRead(QueueHeaders.ExpiresAt, key, value, out number))
            _expiresAt = Math.Min(_expiresAt ?? number, number);
        else if (TryRead(QueueHeaders.TimeToLive, key, value, out number))
            _timeToLive = Math.Min(_timeToLive ?? number, number);
    }

    public readonly DeliveryWindow WindowAt(long timestamp)
    {
        long? start = timestamp < 0 ? null : Math.Min(timestamp, long.MaxValue / 2);
        return new DeliveryWindow(
            Math.Max(_deliverAt ?? 0, (start + _delay) ?? 0),
            Math.Min(_expiresAt ?? long.MaxValue, (start + _timeToLive) ?? long.MaxValue));
    }

    /// <summary>Returns why the record must be refused, or null.</summary>
    public readonly string? Validate(long timestamp, in ScheduleRules rules)
    {
        if (_malformed is not null)
            return $"Header '{_malformed}' must be milliseconds written as 1 to {MaxDigits} ASCII digits.";

        timestamp = rules.UsesAppendTime ? rules.Now : timestamp;
        if (timestamp < 0 && (_delay ?? _timeToLive) is not null)
            return $"Headers '{QueueHeaders.Delay}' and '{QueueHeaders.TimeToLive}' need a record timestamp.";

        // A time in the past delays nothing, so that old records can be mirrored or replayed.
        // Retention counts from the append while the timestamp is missing or in the future.
        long due = WindowAt(timestamp).DeliverAt;
        long delay = due - (timestamp < 0 ? rules.Now : Math.Min(timestamp, rules.Now));
        return rules.RetentionMs >= 0 && due > rules.Now && delay >= rules.RetentionMs
            ? $"The record is delayed by {delay} ms, but the topic's retention.ms is {rules.RetentionMs}. "
                + "Shorten the delay or raise retention.ms."
            : null;
    }

    private bool TryRead(string name, scoped ReadOnlySpan<byte> key, scoped ReadOnlySpan<byte> value, out long number)
    {
        number = 0;
        if (!Ascii.Equals(key, name))
            return false;

        IsPresent = true;
        if (value.Length is 0 or > MaxDigits || value.ContainsAnyExceptInRange((byte)'0', (byte)'9'))
        {
            _malformed = name;
            return false;
        }

        foreach (byte digit in value)
            number = (number * 10) + (digit - '0');
        return true;
    }
}
