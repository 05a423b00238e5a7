using System.Diagnostics;
using Broker.HttpApi.Subjects;
using Broker.Schemas.Records;
using Broker.Server.Routing;

namespace Broker.HttpApi.Records;

/// <summary>Puts fetched records into the encoding that the caller requested.</summary>
internal sealed class RecordFormatter(ApiCall call, string topic, PayloadEncoding encoding, bool keepsOriginal)
{
    /// <summary>Longer than a lookup in a registry that is unavailable.</summary>
    private static readonly TimeSpan MaxDecodingTime = TimeSpan.FromSeconds(30);

    public async ValueTask<RecordInfo[]> FormatAsync(IReadOnlyList<IncomingRecord> records)
    {
        if (encoding != PayloadEncoding.Schema || records.Count == 0)
            return [.. records.Select(record => RecordInfo.Of(record, encoding))];

        // A fetch may complete on one of the broker's I/O threads.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

        // New for each page, so that a tail sees changed ACLs and holds no schemas while it waits.
        RegistryConverter keys = NewConverter(isKey: true), values = NewConverter(isKey: false);
        long remaining = values.MaxJsonBytes, start = Stopwatch.GetTimestamp();
        var page = new RecordInfo[records.Count];
        for (int index = 0; index < page.Length; index++)
        {
            IncomingRecord record = records[index];
            RecordInfo raw = RecordInfo.Of(record, PayloadEncoding.Text);
            IEnumerable<string> headers = raw.Headers.Select(header => header.Key);
            page[index] = raw.With(
                await DecodeAsync(keys, record.Key, headers), await DecodeAsync(values, record.Value, headers));
        }

        return page;

        async ValueTask<DecodedPayload?> DecodeAsync(
            PayloadConverter converter, ReadOnlyMemory<byte>? payload, IEnumerable<string> headers)
        {
            if (payload is not { } bytes)
                return null;
            call.Token.ThrowIfCancellationRequested();
            if (Stopwatch.GetElapsedTime(start) > MaxDecodingTime)
                return new(null, "decoding this response reached its time limit; read fewer records at once");
            DecodedPayload? decoded = remaining < 0 ? null : await converter.DecodeAsync(bytes, headers, call.Token);
            remaining -= decoded?.Json?.Length ?? 0;
            if (remaining < 0)
                return new(null, "the JSON of this response reached its size limit; read fewer records at once");
            if (decoded?.Json is not { } json)
                return decoded;
            if (json.AsSpan().SequenceEqual("null"u8) || Payload.IsJson(json))
            {
                call.Reserve(2L * json.Length);
                return decoded;
            }

            return new(null, "its JSON is nested too deeply for this API, or is not valid Unicode; use broker consume");
        }
    }

    private RegistryConverter NewConverter(bool isKey) => new(call, topic, isKey) { KeepsOriginal = keepsOriginal };
}
