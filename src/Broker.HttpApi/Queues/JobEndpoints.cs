using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Broker.HttpApi.Pipeline;
using Broker.HttpApi.Records;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Routing;
using Broker.Server.Security;

namespace Broker.HttpApi.Queues;

/// <summary>The routes with which an operator looks at, discards and releases a queue's jobs.</summary>
internal static class JobEndpoints
{
    private const int MaxLetters = 100;

    internal static async Task<JobPage> PeekAsync(
        ApiCall call, string group, int? limit, string? after, string? topic, string? encoding, bool? original)
    {
        PayloadEncoding format = Inputs.Choice<PayloadEncoding>("encoding", encoding) ?? PayloadEncoding.Text;
        call.RequireQuota(ClientQuota.ConsumerByteRate);
        PeekJobsResponse page = await call.RunAsync(
            QueueOperations.Peek, new(group, limit ?? 100, after, string.IsNullOrEmpty(topic) ? null : topic));
        IncomingRecord[] records = [.. page.Jobs.Select(RecordOf)];
        call.Reserve(3 * records.Sum(record => record.Size));
        RecordInfo[] shown = await new RecordFormatter(call, page.Topic, format, original == true).FormatAsync(records);
        return new(page.Topic, [.. shown.Zip(page.Jobs, (record, job) => new JobRecord(record, job))], page.Next);
    }

    internal static async Task<PurgeJobsResponse> PurgeAsync(ApiCall call, string group)
    {
        QueuePurge request = await JsonBody.ReadAsync(call, ApiJson.Default.QueuePurge);
        return await call.RunAsync(QueueOperations.Purge, new(group, request.Topic, request.BeforeTimestamp));
    }

    internal static async Task<WaitingLetters> FindWaitingLettersAsync(ApiCall call, string group, string? offsets)
    {
        call.Require(AclOperation.Describe, Resource.Group(group));
        IReadOnlyList<RecordPosition> positions =
            offsets is null ? [] : Inputs.Items("offsets", RecordPosition.ParseAll("offsets", offsets), MaxLetters);
        List<RecordPosition> waiting = [];
        foreach (IGrouping<int, long> partition in positions.GroupBy(each => each.Partition, each => each.Offset))
        {
            long[] found = await call.RunAsync(
                caller => call.Admin.WaitingLetters.FindAsync(caller, group, partition.Key, [.. partition]));
            waiting.AddRange(found.Select(offset => new RecordPosition(partition.Key, offset)));
        }

        return new(waiting);
    }

    internal static Task<TrimQueueResponse> TrimAsync(ApiCall call, string group) =>
        call.RunAsync(QueueOperations.Trim, new(group));

    internal static async Task<ReleaseJobsResponse> ReleaseAsync(ApiCall call, string group)
    {
        QueueRelease request = await JsonBody.ReadAsync(call, ApiJson.Default.QueueRelease);
        long heldMs = Inputs.InRange("heldMs", request.HeldMs, 1000, int.MaxValue);
        ReleaseJobsResponse result = await call.RunAsync(QueueOperations.Release, new(group, heldMs));

        // Fails for a mistyped name.
        if (result.Consumers == 0 && call.Services.Cluster.Image.FindQueue(group) is null)
            call.Require((await call.Session.FindSubscriptionAsync(group)).Error);
        return result;
    }

    private static IncomingRecord RecordOf(PeekedJob job)
    {
        using var headers = new ProtocolWriter();
        foreach ((string key, byte[]? value) in job.Headers)
        {
            Write(Encoding.UTF8.GetBytes(key));
            Write(value);
        }

        return new(job.Partition, job.Offset, job.Timestamp)
        {
            Key = job.Key is null ? default(ReadOnlyMemory<byte>?) : job.Key,
            Value = job.Value is null ? default(ReadOnlyMemory<byte>?) : job.Value,
            HeaderCount = job.Headers.Count,
            HeaderBytes = headers.ToArray(),
        };

        // A length is a zigzag varint, and -1 means null.
        void Write(byte[]? bytes)
        {
            headers.WriteUnsignedVarint(bytes is null ? 1 : (uint)bytes.Length << 1);
            headers.WriteRaw(bytes.AsMemory());
        }
    }
}

internal sealed record WaitingLetters(
    [property: Description("Those that were neither redriven nor handled.")] IReadOnlyList<RecordPosition> Waiting);

internal sealed record QueuePurge(
    [property: Description("Default: a queue's own topic, or all topics of another group.")] string? Topic = null,
    [property: Description("Keeps the jobs from this time on, in Unix milliseconds.")] long? BeforeTimestamp = null);

internal sealed record QueueRelease(
    [property: Description("How long a receiver must have left its oldest job unsettled.")] long HeldMs = 600_000);

internal sealed record JobPage(
    string Topic,
    [property: Description("Ordered by partition and offset.")] IReadOnlyList<JobRecord> Records,
    [property: Description("Null after the last page. A page before that can be short or empty.")] string? Next);

internal sealed record JobRecord : RecordInfo
{
    [SetsRequiredMembers]
    public JobRecord(RecordInfo record, PeekedJob job)
        : base(record) => (DeliveryCount, DelayedUntil, IsLocked) = (job.DeliveryCount, job.DelayedUntil, job.IsLocked);

    [Description("The deliveries that have ended so far.")]
    public int DeliveryCount { get; }

    [Description("The end of its delay or retry backoff. Null if it is due.")]
    public long? DelayedUntil { get; }

    [Description("Whether a worker has it.")]
    public bool IsLocked { get; }
}
