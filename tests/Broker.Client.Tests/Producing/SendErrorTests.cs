using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Client.Tests.Producing;

public sealed class SendErrorTests : IAsyncDisposable
{
    private readonly ScriptedBroker _broker = new() { Topics = { ["t"] = 1 } };
    private readonly BrokerClient _client;
    private ErrorCode _produceError;
    private int _throttleMs;

    public SendErrorTests()
    {
        _client = BrokerClient.Create(new() { BootstrapServers = [_broker.Address] });
        _broker.On<InitProducerIdRequest>(
            ApiKey.InitProducerId, _ => new InitProducerIdResponse { ProducerId = new ProducerId(1) });
        _broker.On<DescribeConfigsRequest>(ApiKey.DescribeConfigs, _ =>
        {
            DescribeConfigsResponse response = new();
            response.Results.Add().Configs.Add(new() { Name = "min.insync.replicas", Value = "2" });
            return response;
        });
        _broker.On<ProduceRequest>(ApiKey.Produce, _ =>
        {
            ProduceResponse response = new() { ThrottleTimeMs = _throttleMs };
            response.Responses.Add().Name = "t";
            response.Responses[0].PartitionResponses.Add().ErrorCode = _produceError;
            return response;
        });
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _broker.DisposeAsync();
    }

    [Theory]
    [InlineData(ErrorCode.NotEnoughReplicas, false)]
    [InlineData(ErrorCode.NotEnoughReplicasAfterAppend, true)]
    public async Task A_timeout_names_the_last_error_and_whether_the_record_may_exist(ErrorCode code, bool mayExist)
    {
        _produceError = code;

        RequestException error = await FailAsync(new() { DeliveryTimeout = TimeSpan.FromSeconds(2) });

        Assert.Equal((ErrorCode.RequestTimedOut, mayExist), (error.Code, error.MayHaveBeenWritten));
        Assert.Equal(code, Assert.IsType<RequestException>(error.InnerException).Code);
        Assert.Contains("min.insync.replicas", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_replication_factor_below_the_minimum_is_not_retried_until_the_timeout()
    {
        MetadataResponse metadata = new();
        metadata.Brokers.Add(new() { NodeId = new(1), Host = _broker.Address.Host, Port = _broker.Address.Port });
        metadata.Topics.Add().Name = "t";
        metadata.Topics[0].Partitions.Add(new() { LeaderId = ScriptedBroker.Id, ReplicaNodes = { ScriptedBroker.Id } });
        _broker.On<MetadataRequest>(ApiKey.Metadata, _ => metadata);
        _produceError = ErrorCode.NotEnoughReplicas;

        RequestException error = await FailAsync(new());

        Assert.Equal((ErrorCode.NotEnoughReplicas, false), (error.Code, error.MayHaveBeenWritten));
        Assert.Contains("set min.insync.replicas=1", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_batch_that_may_be_written_is_not_resent_without_its_invalid_record()
    {
        int requests = 0;
        _broker.On<ProduceRequest>(ApiKey.Produce, _ =>
        {
            ProduceResponse response = new();
            response.Responses.Add().Name = "t";
            var partition = response.Responses[0].PartitionResponses.Add();
            partition.ErrorCode = ++requests == 1 ? ErrorCode.RequestTimedOut : ErrorCode.InvalidRecord;
            partition.RecordErrors.Add(new() { BatchIndex = 1, BatchIndexErrorMessage = "bad field" });
            return response;
        });
        await using var producer = _client.CreateProducer<string, int>(new() { Linger = TimeSpan.FromMinutes(1) });

        var error = await Assert.ThrowsAsync<RequestException>(
            () => producer.SendBatchAsync([new("t", null, 0), new("t", null, 1)], Token));

        Assert.Equal((ErrorCode.InvalidRecord, true, 2), (error.Code, error.MayHaveBeenWritten, requests));
        Assert.Contains("for record 1: bad field", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refused_producer_id_fails_the_send()
    {
        const ErrorCode denied = ErrorCode.ClusterAuthorizationFailed;
        _broker.On<IRequest>(ApiKey.InitProducerId, _ => new InitProducerIdResponse { ErrorCode = denied });

        Assert.Equal(denied, (await FailAsync(new())).Code);
    }

    [Fact]
    public async Task A_throttled_connection_holds_requests_until_the_client_closes()
    {
        _throttleMs = 3_600_000;
        await using var producer = _client.CreateProducer<string, int>();
        await producer.SendAsync("t", null, 1, Token);

        Task held = producer.SendAsync("t", null, 2, Token);
        await Assert.ThrowsAsync<TimeoutException>(() => held.WaitAsync(TimeSpan.FromMilliseconds(100), Token));
        await _client.DisposeAsync();

        await Assert.ThrowsAsync<ObjectDisposedException>(() => held);
    }

    [Fact]
    public async Task A_commit_in_doubt_says_so_and_is_never_followed_by_an_abort()
    {
        List<bool> ends = [];
        _broker.On<IRequest>(ApiKey.AddPartitionsToTxn, _ => new AddPartitionsToTxnResponse());
        _broker.On<EndTxnRequest>(ApiKey.EndTxn, request =>
        {
            ends.Add(request.Committed);
            ErrorCode code = ends.Count == 1 ? ErrorCode.CoordinatorNotAvailable : ErrorCode.ProducerFenced;
            return new EndTxnResponse { ErrorCode = code };
        });
        await using var producer = _client.CreateProducer<string, int>(new() { TransactionalId = "id" });
        IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);
        await producer.PostAsync("t", null, 1, Token);

        var error = await Assert.ThrowsAsync<RequestException>(() => transaction.CommitAsync(Token));
        await transaction.DisposeAsync();

        Assert.True(error.MayHaveBeenWritten);
        Assert.Equal([true, true], ends);
    }

    private async Task<RequestException> FailAsync(ProducerOptions options)
    {
        await using var producer = _client.CreateProducer<string, int>(options);
        return await Assert.ThrowsAsync<RequestException>(() => producer.SendAsync("t", null, 1, Token));
    }
}
