using Broker.Metadata;
using Broker.Protocol.Records;
using Broker.SchemaRegistry.Replication;
using Broker.SchemaRegistry.Rules;
using Broker.SchemaRegistry.State;
using Broker.Schemas;
using Broker.Server.Partitions;

namespace Broker.SchemaRegistry.Validation;

/// <inheritdoc cref="ISchemaValidator"/>
internal sealed class SchemaValidator(RegistryView view, SchemaParser parser, TimeProvider time) : ISchemaValidator
{
    /// <summary>The most payload that an I/O thread walks for one batch.</summary>
    public const int InlineBytes = 64 << 10;

    /// <summary>Bounds the response. The remaining records are checked when they are sent again.</summary>
    private const int MaxErrors = 1000;

    /// <summary>The longest that one batch keeps a decompression loop from other partitions.</summary>
    private static readonly TimeSpan MaxBatchTime = TimeSpan.FromSeconds(5);

    /// <summary>The most that one record counts for, so that a paused process does not refuse a valid batch.</summary>
    private static readonly TimeSpan MaxStepTime = TimeSpan.FromSeconds(1);

    /// <summary>Below the request timeouts of producers, which then retry.</summary>
    private static readonly TimeSpan MaxRefreshTime = TimeSpan.FromSeconds(10);

    /// <summary>Covers a leader change. A batch that waits delays its partition and its connection.</summary>
    private static readonly TimeSpan MaxOutageWait = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan MaxRecoveryWait = TimeSpan.FromHours(1);

    private long _rejected;

    /// <summary>1 from a failed refresh until the log can be read again. Meanwhile no batch waits for it.</summary>
    private int _isUnavailable;

    public long RejectedRecords => Interlocked.Read(ref _rejected);

    private SchemaParser Parser => parser;

    private TimeProvider Time => time;

    public ISchemaCheck Begin(string topic, TopicSettings settings, int batchBytes, bool isInline, bool isCurrent)
    {
        bool isLarge = batchBytes > InlineBytes && (settings.KeySchema.Validation == SchemaValidation.Payload
            || settings.ValueSchema.Validation == SchemaValidation.Payload);
        return new RecordChecks(this, view.State, topic, settings, isInline, isCurrent)
        {
            Need = isInline && isLarge ? IntakeNeed.Thread : IntakeNeed.None,
        };
    }

    public async Task<bool> RefreshAsync(TimeSpan timeout)
    {
        if (Volatile.Read(ref _isUnavailable) == 1 || timeout <= TimeSpan.Zero)
            return false;
        try
        {
            // The sync outlives a short timeout, which must neither count as an outage nor hide one.
            return await (timeout < MaxRefreshTime ? TrySyncAsync().WaitAsync(timeout, time) : TrySyncAsync());
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    private async Task<bool> TrySyncAsync()
    {
        try
        {
            await view.SyncAsync(MaxRefreshTime, MaxOutageWait);
            return true;
        }
        catch (RegistryException)
        {
            if (Interlocked.Exchange(ref _isUnavailable, 1) == 0)
                _ = WaitForRecoveryAsync();
            return false;
        }
    }

    private async Task WaitForRecoveryAsync()
    {
        try
        {
            await view.SyncAsync(MaxRecoveryWait);
        }
        catch (RegistryException)
        {
            // The next batch with an unknown id starts another attempt.
        }
        finally
        {
            Volatile.Write(ref _isUnavailable, 0);
        }
    }

    /// <summary>The keys or the values of a batch, and what is known of the last one that passed.</summary>
    private struct Part(bool isKey, SchemaRule rule)
    {
        public readonly bool IsKey = isKey;
        public readonly string Name = isKey ? "key" : "value";
        public readonly SchemaRule Rule = rule;
        public int? Id;
        public string? TypeName;
        public ParsedSchema? Parsed;
    }

    private sealed class RecordChecks(
        SchemaValidator owner, RegistryState state, string topic, TopicSettings settings, bool isInline, bool isCurrent)
        : ISchemaCheck
    {
        private long _lastStep = isInline ? 0 : owner.Time.GetTimestamp();
        private TimeSpan _spent;
        private Part _key = new(isKey: true, settings.KeySchema);
        private Part _value = new(isKey: false, settings.ValueSchema);
        private WorkBudget _inlineWork = new(InlineBytes);
        private int _inlineBytes;
        private int _errors;

        public IntakeNeed Need { get; set; }

        // A tombstone passes with any key, so that records from before the validation can be deleted.
        public string? Check(in RecordView record)
        {
            if (!record.HasValue || Need != IntakeNeed.None || _errors == MaxErrors)
                return null;

            string? error = (record.HasKey ? Check(ref _key, record.Key, record) : null)
                ?? Check(ref _value, record.Value, record);
            _errors += error is null ? 0 : 1;
            return error;
        }

        public void Complete()
        {
            if (_errors > 0)
                Interlocked.Add(ref owner._rejected, _errors);
        }

        private string? Check(ref Part part, ReadOnlySpan<byte> bytes, in RecordView record)
        {
            if (part.Rule.Validation == SchemaValidation.None)
                return null;
            if (record.HeaderCount > 0 && HasHeader(record, GuidHeader.Utf8Name(part.IsKey)))
                return $"The {part.Name} {GuidHeader.Explain(part.IsKey)}";
            if (!WireFormat.TryRead(bytes, out int id, out ReadOnlySpan<byte> payload))
            {
                return $"The {part.Name} does not start with a zero byte and a schema id, which topic '{topic}' "
                    + "requires. Write it with a schema registry serializer.";
            }

            bool isKnown = id == part.Id && (part.Rule.Strategy == SubjectNameStrategy.TopicName
                || TypeOf(part.Parsed!, payload) == part.TypeName);
            if (!isKnown && Resolve(ref part, id, payload) is { } unknown)
                return unknown;
            return part.Rule.Validation == SchemaValidation.Payload && Need == IntakeNeed.None
                ? CheckPayload(part, payload)
                : null;
        }

        private string? Resolve(ref Part part, int id, ReadOnlySpan<byte> payload)
        {
            if (!state.Schemas.TryGetValue(id, out StoredSchema? schema))
            {
                return isCurrent
                    ? $"The {part.Name} has schema id {id}, which is not in this cluster's schema registry."
                    : Defer(IntakeNeed.Refresh);
            }

            ParsedSchema? parsed = null;
            if (part.Rule is not { Validation: SchemaValidation.Id, Strategy: SubjectNameStrategy.TopicName })
            {
                try
                {
                    parsed = isInline ? owner.Parser.Find(schema) : owner.Parser.Get(state, schema);
                }
                catch (RegistryException unreadable)
                {
                    return $"The {part.Name} has schema {id}, which this broker cannot use. {unreadable.Message}";
                }

                if (parsed is null || IsOvertime())
                    return Defer(parsed is null ? IntakeNeed.Thread : IntakeNeed.SmallerBatch);
            }

            string? type = part.Rule.Strategy == SubjectNameStrategy.TopicName ? part.Name : TypeOf(parsed!, payload);
            if (type is null)
                return $"The {part.Name} has no record name in schema {id}, which the topic's name strategy needs.";

            string subject = part.Rule.Strategy == SubjectNameStrategy.RecordName ? type : $"{topic}-{type}";
            if (!state.UsesOf(id, subject).Any(use => !use.IsDeleted))
            {
                return isCurrent
                    ? $"The {part.Name} has schema id {id}, which is not registered under subject '{subject}'."
                    : Defer(IntakeNeed.Refresh);
            }

            (part.Id, part.TypeName, part.Parsed) = (id, type, parsed);
            return null;
        }

        private string? CheckPayload(in Part part, ReadOnlySpan<byte> payload)
        {
            ParsedSchema schema = part.Parsed!;
            if (isInline)
            {
                // Patterns may be slow. The shared budget may fail a valid record, so only a loop rejects.
                bool passes = schema.Format != SchemaFormat.Json && (_inlineBytes += payload.Length) <= InlineBytes
                    && schema.Validate(payload, ref _inlineWork) is null;
                return passes ? null : Defer(IntakeNeed.Thread);
            }

            return IsOvertime() ? Defer(IntakeNeed.SmallerBatch)
                : schema.Validate(payload) is { } error ? $"The {part.Name} does not match schema {part.Id} at {error}"
                : null;
        }

        private static bool HasHeader(in RecordView record, ReadOnlySpan<byte> name)
        {
            foreach (RecordHeaderView header in record.Headers)
            {
                if (header.Key.SequenceEqual(name))
                    return true;
            }

            return false;
        }

        private static string? TypeOf(ParsedSchema schema, ReadOnlySpan<byte> payload) =>
            schema is ProtobufSchema protobuf ? protobuf.MessageNameOf(payload) : schema.Name;

        private bool IsOvertime()
        {
            if (isInline)
                return false;

            long now = owner.Time.GetTimestamp();
            TimeSpan step = owner.Time.GetElapsedTime(_lastStep, now);
            (_lastStep, _spent) = (now, _spent + (step < MaxStepTime ? step : MaxStepTime));
            return _spent > MaxBatchTime;
        }

        private string? Defer(IntakeNeed need)
        {
            Need = need;
            return null;
        }
    }
}
