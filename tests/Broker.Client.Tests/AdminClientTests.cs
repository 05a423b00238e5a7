using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Client.Tests;

public sealed class AdminClientTests : IAsyncDisposable
{
    private readonly ScriptedBroker _broker = new();
    private readonly List<(string Topic, int Count)> _asked = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _broker.DisposeAsync();

    [Fact]
    public async Task Partitions_are_asked_for_again_where_nobody_could_add_them_yet()
    {
        Answer(ErrorCode.NotController, ErrorCode.None);
        await using BrokerClient client = await _broker.ConnectAsync(Token);

        await client.Admin.AddPartitionsAsync("grows", 3, Token);

        Assert.Equal([("grows", 3), ("grows", 3)], _asked);
    }

    [Fact]
    public async Task A_change_goes_to_the_new_controller_although_the_former_one_still_responds()
    {
        await using var former = new ScriptedBroker();
        var time = new FakeTimeProvider();
        await using BrokerClient client =
            await BrokerClient.ConnectAsync(new() { BootstrapServers = [former.Address], Clock = time }, Token);
        var metadata = new MetadataResponse { ControllerId = new BrokerId(2) };
        metadata.Brokers.Add(new() { NodeId = new(2), Host = _broker.Address.Host, Port = _broker.Address.Port });
        former.On<MetadataRequest>(ApiKey.Metadata, _ => metadata);
        former.On<CreatePartitionsRequest>(ApiKey.CreatePartitions, _ => throw new IOException("it is cut off"));
        Answer(ErrorCode.None);

        time.Advance(TimeSpan.FromSeconds(2));
        await client.Admin.AddPartitionsAsync("grows", 3, Token);

        Assert.Single(_asked);
    }

    [Theory]
    [InlineData(ErrorCode.RequestTimedOut, "topic 'grows' may have been expanded")]
    [InlineData(ErrorCode.InvalidPartitions, "topic 'grows' was not expanded")]
    public async Task Only_a_rejection_is_reported_as_no_change(ErrorCode code, string expected)
    {
        Answer(code);
        await using BrokerClient client = await _broker.ConnectAsync(Token);

        RequestException failure = await Assert.ThrowsAsync<RequestException>(
            () => client.Admin.AddPartitionsAsync("grows", 3, Token));

        Assert.Equal(code, failure.Code);
        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Partitions_that_are_refused_are_asked_for_once()
    {
        Answer(ErrorCode.InvalidPartitions);
        await using BrokerClient client = await _broker.ConnectAsync(Token);

        RequestException refused = await Assert.ThrowsAsync<RequestException>(
            () => client.Admin.AddPartitionsAsync("grows", 1, Token));

        Assert.Equal(ErrorCode.InvalidPartitions, refused.Code);
        Assert.Contains("so many", refused.Message, StringComparison.Ordinal);
        Assert.Single(_asked);
    }

    /// <summary>Asked again it would be refused, though it was done.</summary>
    [Fact]
    public async Task Partitions_are_not_asked_for_again_when_the_answer_is_lost()
    {
        Answer();

        // By another name, as another broker would be: whoever asks again has somebody to ask.
        ClientOptions options = new() { BootstrapServers = [new HostAndPort("localhost", _broker.Address.Port)] };
        await using BrokerClient client = await BrokerClient.ConnectAsync(options, Token);

        await Assert.ThrowsAsync<UnreachableException>(() => client.Admin.AddPartitionsAsync("grows", 3, Token));

        Assert.Single(_asked);
    }

    /// <summary>One answer after another; then the connection breaks.</summary>
    private void Answer(params ErrorCode[] codes) =>
        _broker.On<CreatePartitionsRequest>(ApiKey.CreatePartitions, request =>
        {
            _asked.Add((request.Topics[0].Name, request.Topics[0].Count));
            if (_asked.Count > codes.Length)
            {
                throw new IOException("the connection breaks");
            }

            CreatePartitionsResponse response = new();
            CreatePartitionsResponse.CreatePartitionsTopicResult result = response.Results.Add();
            (result.Name, result.ErrorCode) = (request.Topics[0].Name, codes[_asked.Count - 1]);
            result.ErrorMessage = "so many can't be";
            return response;
        });
}
