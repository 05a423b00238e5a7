using Broker.Client.Connections;
using Broker.Client.Metadata;
using Broker.Client.Producing;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Transactions;

/// <summary>
/// The requests of one transactional id. In protocol version 2 (KIP-890), brokers add partitions themselves and every
/// transaction has its own epoch. In version 1, the client adds them and must avoid the API versions that imply 2.
/// </summary>
internal sealed class TransactionProtocol(ClientOptions options, ProducerOptions settings, MetadataCache metadata)
    : IAsyncDisposable
{
    private readonly string _id = settings.TransactionalId!;
    private readonly CoordinatorChannel _coordinator =
        new(options, metadata, settings.TransactionalId!, CoordinatorChannel.Transaction);
    private readonly SemaphoreSlim _adding = new(1, 1);
    private readonly HashSet<TopicPartition> _added = [];
    private volatile ProducerIdentity _identity = ProducerIdentity.None;
    private volatile bool _hasStarted;
    private string? _cluster;

    public ProducerIdentity Identity => _identity;

    /// <summary>A restored cluster knows no transactional ids, so the producer must initialize again.</summary>
    public bool HasClusterChanged => _cluster is not null && _cluster != metadata.Current.ClusterId;

    public TimeSpan Timeout => settings.TransactionTimeout;

    public bool IsVersion2 { get; private set; }

    /// <summary>The highest protocol version to use, if the cluster supports it.</summary>
    public int MaxProtocolVersion { get; set; } = 2;

    public short MaxProduceVersion => IsVersion2 ? short.MaxValue : (short)11;

    /// <summary>For EndTxn and TxnOffsetCommit, whose version 5 implies protocol version 2.</summary>
    public CallOptions Versioned => new(MaxVersion: IsVersion2 ? null : 4);

    /// <summary>Gets a new epoch, which aborts an open transaction. Only the first call fences others.</summary>
    public async Task InitAsync(CancellationToken token)
    {
        InitProducerIdRequest request = new()
        {
            TransactionalId = _id,
            TransactionTimeoutMs = (int)settings.TransactionTimeout.TotalMilliseconds,
            ProducerId = _identity.Id,
            ProducerEpoch = _identity.Epoch,
        };
        var response = await _coordinator.CallAsync(request, each => each.ErrorCode, default, token)
            .ConfigureAwait(false);
        Check(response.ErrorCode, "initialization");
        _cluster = metadata.Current.ClusterId;
        IsVersion2 = Math.Min(_coordinator.TransactionVersion, MaxProtocolVersion) >= 2;
        Reset(new ProducerIdentity(response.ProducerId, response.ProducerEpoch));
    }

    /// <summary>Called before each produce request. Thread-safe.</summary>
    public async Task AddPartitionsAsync(IEnumerable<TopicPartition> partitions)
    {
        _hasStarted = true;
        if (IsVersion2)
            return;

        await _adding.WaitAsync().ConfigureAwait(false);
        try
        {
            TopicPartition[] missing = [.. partitions.Where(partition => !_added.Contains(partition))];
            if (missing.Length == 0)
                return;

            AddPartitionsToTxnRequest request =
                new() { TransactionalId = _id, ProducerId = _identity.Id, ProducerEpoch = _identity.Epoch };
            foreach (var topic in missing.GroupBy(each => each.Topic, each => each.Partition))
            {
                var entry = request.Topics.Add();
                entry.Name = topic.Key;
                entry.Partitions.AddRange(topic);
            }

            var response = await _coordinator.CallAsync(request, ErrorOf, default, default).ConfigureAwait(false);
            Check(ErrorOf(response), "adding partitions");
            _added.UnionWith(missing);
        }
        finally
        {
            _adding.Release();
        }
    }

    /// <summary>Adds a group's offsets to the transaction, and returns the request that commits them.</summary>
    public async Task<TxnOffsetCommitRequest> AddGroupAsync(string group, CancellationToken token)
    {
        _hasStarted = true;
        (ProducerId id, short epoch) = _identity;
        if (!IsVersion2)
        {
            AddOffsetsToTxnRequest request =
                new() { TransactionalId = _id, ProducerId = id, ProducerEpoch = epoch, GroupId = group };
            var response = await _coordinator.CallAsync(request, each => each.ErrorCode, default, token)
                .ConfigureAwait(false);
            Check(response.ErrorCode, "adding offsets");
        }

        return new() { TransactionalId = _id, ProducerId = id, ProducerEpoch = epoch, GroupId = group };
    }

    /// <summary>Collects the queue acknowledgements of the transaction that begins now.</summary>
    public TransactionAcknowledgements NewAcknowledgements() =>
        new(_id, _identity, options, Deadlines.After(options, Timeout)) { HasOwnEpoch = IsVersion2 };

    /// <summary>A queue's leader adds its partition to the transaction itself.</summary>
    public void NoteAcknowledgements() => _hasStarted = true;

    /// <summary>Commits or aborts; <paramref name="onDoubt"/> is called if an attempt's result is unknown.</summary>
    public async Task EndAsync(bool commit, Action? onDoubt, CancellationToken token)
    {
        if (!_hasStarted)
            return;

        (ProducerId id, short epoch) = _identity;
        EndTxnRequest request =
            new() { TransactionalId = _id, ProducerId = id, ProducerEpoch = epoch, Committed = commit };
        CallOptions call = Versioned with { OnRetry = onDoubt };
        var response = await _coordinator.CallAsync(request, each => each.ErrorCode, call, token).ConfigureAwait(false);
        if (response.ErrorCode == ErrorCode.UnknownServerError)
            onDoubt?.Invoke();
        Check(response.ErrorCode, commit ? "commit" : "abort");
        Reset(response.ProducerId.Value < 0 ? _identity : new(response.ProducerId, response.ProducerEpoch));
    }

    public ValueTask DisposeAsync() => _coordinator.DisposeAsync();

    private static ErrorCode ErrorOf(AddPartitionsToTxnResponse response) => CoordinatorChannel.FirstError(
        response.Results.SelectMany(topic => topic.Results).Select(partition => partition.PartitionErrorCode));

    private void Reset(ProducerIdentity identity)
    {
        _identity = identity;
        _hasStarted = false;
        _added.Clear();
    }

    private void Check(ErrorCode code, string step) => AdminClient.ThrowIfFailed(
        code,
        $"transactional id '{_id}': {step} failed",
        code switch
        {
            ErrorCode.ProducerFenced or ErrorCode.InvalidProducerEpoch =>
                "a newer producer uses this id, or the transaction exceeded TransactionTimeout",
            ErrorCode.InvalidTxnState => "the coordinator has ended the transaction, as after TransactionTimeout",
            ErrorCode.InvalidTransactionTimeout => "TransactionTimeout exceeds the broker's transaction.max.timeout.ms",
            _ => null,
        });
}
