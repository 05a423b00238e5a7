using System.Globalization;
using System.Text;
using Broker.Client.Metadata;
using Broker.Client.Queues;
using Broker.Protocol.Records;

namespace Broker.Client.Replies;

/// <summary>Owns its producer and its reply queue.</summary>
internal sealed class Requester<TRequest, TReply>(
    Producer producer, IBrokerProducer<string, TRequest> requests, ReplyQueue<TReply> replies, TimeProvider clock,
    ClusterTime time) : IBrokerRequester<TRequest, TReply>
{
    public async Task<TReply> RequestAsync(
        ProducerRecord<string, TRequest> request, TimeSpan timeout, CancellationToken token = default)
    {
        OptionChecks.Duration(timeout);
        TopicNames.Validate(request.Topic);
        using CancellationTokenSource timer = new(timeout, clock);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(token, timer.Token);
        string id = $"{Guid.NewGuid():N}";
        string progress = "was not sent, because its reply queue is not ready; check the cluster's health";
        bool mayBeSent = false;
        try
        {
            Task<TReply> reply = replies.Expect(id);
            string address = await replies.OpenAsync().Observed().WaitAsync(limit.Token).ConfigureAwait(false);
            (progress, mayBeSent) = ("was not acknowledged; check that the queue exists and has a leader", true);
            await requests.SendAsync(Address(request, id, address, timeout), limit.Token).ConfigureAwait(false);
            progress = "got no reply; check that a handler reads the queue, and check its log";
            return await reply.WaitAsync(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (timer.IsCancellationRequested && !token.IsCancellationRequested)
        {
            throw new BrokerError(IsRetriable: true, mayBeSent).Mark(
                new TimeoutException($"timed out after {timeout}: the request to '{request.Topic}' {progress}"));
        }
        finally
        {
            replies.Forget(id);
        }
    }

    public async ValueTask DisposeAsync()
    {
        // No caller waits for the reply to an unsent request any more.
        producer.CloseTimeout = TimeSpan.Zero;
        await replies.DisposeAsync().ConfigureAwait(false);
        await producer.DisposeAsync().ConfigureAwait(false);
    }

    // A responder returns the correlation id or, as is common in JMS, the message id.
    private ProducerRecord<string, TRequest> Address(
        ProducerRecord<string, TRequest> request, string id, string replyTo, TimeSpan timeout)
    {
        if (request.Headers.Find(QueueHeaders.MessageId) is null)
            request = request.WithMessageId(id);
        string milliseconds = Math.Ceiling(timeout.TotalMilliseconds).ToString(CultureInfo.InvariantCulture);
        return request with
        {
            Timestamp = time.Latest,
            Headers =
            [
                .. request.WithCorrelationId(id).Headers!
                    .Where(header => header.Key is not (QueueHeaders.ReplyTo or QueueHeaders.ReplyTimeout)),
                new(QueueHeaders.ReplyTo, Encoding.UTF8.GetBytes(replyTo)),
                new(QueueHeaders.ReplyTimeout, Encoding.ASCII.GetBytes(milliseconds)),
            ],
        };
    }
}
