using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Queues.Routing;
using Broker.Server.Queues.State;
using Broker.Server.Routing;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;
using Broker.Server.Security;
using Broker.Storage;
using Xunit;

namespace Broker.Server.Tests.Golden;

public sealed class RoutedCallBytesTests : IDisposable
{
    private static readonly ILookup<string, byte[]> Bodies = GoldenFile.Read("routed-calls.txt", keyWords: 1);
    private static readonly EntryChecks Checks = new(Authenticates: true, Authorizes: false);
    private static readonly CallContext Caller = new(new Principal("u") { Roles = ["r"] }, "a", "c", "", default);
    private static readonly TopicId Topic = new(new Guid("00010203-0405-0607-0809-0a0b0c0d0e0f"));
    private static readonly Guid Holder = new("11111111-2222-3333-4444-555555555555");
    private static readonly TransactionClaim Claim = new("t", new(5), 6, Joins: true);
    private static readonly PollLimits Limits = new(2, 3, TimeSpan.FromSeconds(1));
    private static readonly ReadPosition[] At = [new(7, 8)];
    private readonly List<SharedBuffer> _buffers = [];

    public void Dispose() => _buffers.ForEach(buffer => buffer.Release());

    [Fact]
    public void Every_operation_writes_and_reads_its_golden_bytes()
    {
        Assert.Equal(Enum.GetValues<CallKind>(), [.. Samples().Select(call => call.Kind), CallKind.Transient]);
        Assert.All(Samples(), call =>
        {
            byte[] golden = Bodies[call.Kind.ToString()].Single();
            Assert.Equal(golden, Write(call));
            Assert.IsType(call.GetType(), Read(golden));
            Assert.Equal(golden, Write(Read(golden)));
        });
    }

    [Fact]
    public void A_call_to_a_transient_queue_has_its_operation_in_the_offset()
    {
        // The golden call has every field, and an operation that does not exist.
        byte[] golden = Bodies["Transient"].Single();
        int at = golden.AsSpan().IndexOf((byte[])[0, 0, 0, 7, 0, 0, 0, 0, 0, 0, 0, 8]) + 11;
        Assert.IsType<UnsupportedCall>(Read(golden));
        Assert.Equal(
            ["Count", "Purge", "Receive Concurrent", "Receive Exclusive, Concurrent", "Receive Concurrent, Passive",
                "Acknowledge", "Detach"],
            Enumerable.Range(0, 7).Select(operation =>
            {
                golden[at] = (byte)operation;
                RoutedCall call = Read(golden);
                byte[] written = Write(call);
                Assert.Equal((golden[0], operation), (written[0], written[at]));
                Assert.Equal(written, Write(Read(written)));
                return $"{call.GetType().Name[..^4]} {(call as ReceiveCall)?.Traits}".TrimEnd();
            }));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void The_end_of_a_transient_queue_carries_its_conditions(bool ifUnused, bool ifEmpty)
    {
        EndQueueCall sent = new(Caller, Topic, At, ifUnused, ifEmpty) { Owner = new(1) };
        var read = Assert.IsType<EndQueueCall>(Read(Write(sent)));
        Assert.Equal((ifUnused, ifEmpty), (read.IfUnused, read.IfEmpty));
    }

    [Fact]
    public void A_transient_queue_sends_a_batch_and_a_range_for_each_message()
    {
        OutgoingRecord[] records = [.. "abc".Select(c => new OutgoingRecord(null, new[] { (byte)c }))];
        ProduceBatch batches = TransientWire.Encode(records, isForPeer: true);
        _buffers.Add(batches.Buffer);
        var call = new ReceiveCall(Caller, Topic, At, "", Holder, HoldsLocks: true) { Owner = new(1) };
        ReceiveResult sent = new(0, ErrorCode.None)
        {
            Records = (ReadOnlyMemory<byte>)batches.Buffer.Memory,
            Ranges = [new(3, 3, 0), new(7, 7, 0), new(9, 9, 2)],
        };

        var decoded = (ReceiveResult)Assert.Single(TransientWire.Decode(call, new([sent])).Parts);
        var again = (ReceiveResult)TransientWire.Encode(call, new([decoded])).Parts[0];

        Assert.Equal([new(3, 3, 1), new(7, 7, 1), new(9, 9, 3)], decoded.Ranges);
        Assert.Equal(sent.Ranges, again.Ranges);
        Assert.Equal(batches.Buffer.Memory.ToArray(), again.Records.Memory.ToArray());
    }

    [Fact]
    public void Every_result_writes_and_reads_its_golden_bytes()
    {
        const ErrorCode Ok = ErrorCode.None;
        AbortedTransaction aborted = new(new(4), new(5), new(6), default);
        (CallKind Kind, PartResult Result)[] samples =
        [
            (CallKind.Produce, new AppendResult(7, Ok) { BaseOffset = 2 }),
            (CallKind.ListOffsets, new OffsetResult(7, Ok) { Offset = 2 }),
            (CallKind.Read, new LogReadResult(7, Ok) { Start = 2, End = 3, Aborted = [aborted], IsDownloading = true }),
            (CallKind.Receive, new ReceiveResult(7, Ok) { Ranges = [new(2, 2, 4)], IsIsolated = true }),
            (CallKind.Subscribe, new ReceiveResult(7, Ok) { LockDurationMs = 9 }),
            (CallKind.Acknowledge, new PartResult(7, ErrorCode.RequestTimedOut, "m")),
            (CallKind.EndTransaction, new TransactionResult(7, Ok) { Next = Claim }),
            (CallKind.DescribeGroup, new DescribeGroupResult(7, Ok) { Topics = ["t"], Members = 3 }),
            (CallKind.Count, new QueueResult(7, Ok) { Counts = new(2, 3, 9) }),
        ];
        Assert.All(samples, sample =>
        {
            byte[] golden = Bodies[$"{sample.Kind}Result"].Single();
            RoutedResult read = CallCodec.ReadResult(sample.Kind, golden);
            using ProtocolWriter written = CallCodec.Write(new([sample.Result])), rewritten = CallCodec.Write(read);
            Assert.IsType(sample.Result.GetType(), read.Parts[0]);
            Assert.Equal(golden, written.ToArray());
            Assert.Equal(golden, rewritten.ToArray());
        });
    }

    [Theory]
    [InlineData("a text of any kind", true)]
    [InlineData("the queue is full: this partition would exceed broker.backlog.max.records (5)", false)]
    public void A_write_has_its_reason_from_this_release_and_from_1_4_0(string message, bool isTyped)
    {
        ErrorCause? cause = isTyped ? new(RefusalReason.LengthLimit) : null;
        using ProtocolWriter written =
            CallCodec.Write(new([new AppendResult(7, ErrorCode.PolicyViolation, message) { Cause = cause }]));

        Assert.True(CallCodec.ReadResult(CallKind.Produce, written.ToArray()).Parts[0].Failure!.IsLengthLimit);
    }

    [Fact]
    public void A_selector_or_a_workers_error_follows_the_golden_bytes()
    {
        byte[] receive = [.. Bodies["Receive"].Single(), 2, (byte)'x'];
        byte[] acknowledge = [.. Bodies["Acknowledge"].Single(), 2, (byte)'y'];
        Assert.Equal("x", Assert.IsType<ReceiveCall>(Read(receive)).Selector);
        var named = Assert.IsType<ReceiveCall>(Read([.. Bodies["Receive"].Single(), 1, 3]));
        Assert.Equal((null, ConsumerTraits.Exclusive | ConsumerTraits.Named), (named.Selector, named.Traits));
        Assert.Equal("y", Assert.IsType<AcknowledgeCall>(Read(acknowledge)).Acknowledgements[0].Error);
        Assert.All([receive, acknowledge], bytes => Assert.Equal(bytes, Write(Read(bytes))));
    }

    [Fact]
    public void A_coordinator_call_arrives_with_its_partition() => Assert.All(
        Samples().OfType<CoordinatorCall>().Select(call => Read(Write(call with { Topic = Topic, Partitions = At }))),
        call => Assert.Equal((Topic, 7), (call.Topic, call.Partition)));

    [Theory]
    [InlineData(99)]
    [InlineData((byte)CallKind.Produce)]
    [InlineData((byte)CallKind.EndTransaction)]
    public void An_unknown_or_incomplete_call_is_unsupported(byte kind) =>
        Assert.Equal(At, Assert.IsType<UnsupportedCall>(Read([kind, .. Bodies["Read"].Single()[1..]])).Partitions);

    [Fact]
    public void Mapping_a_produce_allocates_only_the_received_call()
    {
        RoutedCall call = Samples()[0];
        Assert.Equal(
            Allocated(() => call with { }), Allocated(() => CallFields.Of(call).ToCall(call.Kind, Caller, Topic, At)));

        static long Allocated(Func<RoutedCall> create)
        {
            create();
            long before = GC.GetAllocatedBytesForCurrentThread();
            GC.KeepAlive(create());
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static byte[] Write(RoutedCall call)
    {
        using ProtocolWriter writer = CallCodec.Write(call, Checks);
        return writer.ToArray();
    }

    private RoutedCall Read(byte[] bytes) =>
        CallCodec.ReadCall(new ReceivedFrame(PeerFrameKind.Request, BufferOf(bytes), 0, bytes.Length), out _);

    private SharedBuffer BufferOf(byte[] bytes)
    {
        _buffers.Add(SharedBuffer.Rent(bytes.Length));
        bytes.CopyTo(_buffers[^1].Memory);
        return _buffers[^1];
    }

    private RoutedCall[] Samples()
    {
        var batch = new ProduceBatch(BufferOf([1, 2, 3]), 0, 3, Exclusive: false);
        Acknowledgement unread = new(1, 2, AcknowledgeType.Release) { IsUnread = true };
        return
        [
            new ProduceCall(Caller, Topic, At, batch, Claim),
            new DeadLettersCall(Caller, Topic, At, batch),
            new ListOffsetsCall(Caller, Topic, At, ReadCommitted: true),
            new ReadCall(Caller, Topic, At, ReadCommitted: true) { Limits = Limits },
            new BrowseCall(Caller, Topic, At, ReadCommitted: true, "g") { Limits = Limits },
            new ReceiveCall(Caller, Topic, At, "g", Holder, HoldsLocks: true) { Limits = Limits },
            new SubscribeCall(Caller, Topic, At, "g", Holder),
            new AcknowledgeCall(Caller, Topic, At, "g", Holder, [unread], Claim),
            new ReleaseLocksCall(Caller, Holder),
            new InitTransactionCall(Caller, Claim, TimeSpan.FromSeconds(1)),
            new EndTransactionCall(Caller, Claim, Commits: true),
            new DescribeGroupCall(Caller, "g"),
            new DeleteGroupCall(Caller, "g"),
            new AppendSchemasCall(Caller, Topic, At, batch),
            new ClaimLocksCall(Caller, Topic, At, "g", Holder, [unread]),
            new CountCall(Caller, Topic, At, "g", AwaitsPending: true),
            new DetachCall(Caller, Topic, At, "g", Holder),
            new TransientAppendCall(Caller, Topic, At, batch),
        ];
    }
}
