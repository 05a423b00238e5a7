using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Network;
using Broker.Server.Network.Frames;
using Broker.Testing.Time;

namespace Broker.Testing.Faults;

/// <summary>
/// Delays and loses responses. It works on whole requests, above TLS, so a large response is delayed only once.
/// </summary>
internal sealed class FaultyDispatcher(
    IRequestDispatcher inner, ActiveFaults faults, LostResponses lost, TestClock clock, Func<ClusterImage> image)
    : IRequestDispatcher
{
    public bool IsLowOnMemory => inner.IsLowOnMemory;

    public bool AllowsPipelining => inner.AllowsPipelining;

    public TimeSpan? ChargeConnection(string address) => inner.ChargeConnection(address);

    public string? Objection(short apiKey, short version) => inner.Objection(apiKey, version);

    public bool Overlaps(short apiKey) => inner.Overlaps(apiKey);

    public ValueTask<ResponseFrame?> HandleAsync(ClientSession session, RequestFrame frame)
    {
        if (frame.ApiKey == (short)ApiKey.Produce && clock.Skipped > TimeSpan.Zero)
            RecordTimestamps.Advance(frame.Memory, clock.Skipped);
        return lost.IsArmed || faults.HasAny(FaultKinds.ClientLatency)
            ? HandleWithFaultsAsync(session, frame)
            : inner.HandleAsync(session, frame);
    }

    private async ValueTask<ResponseFrame?> HandleWithFaultsAsync(ClientSession session, RequestFrame frame)
    {
        // The handler releases the frame.
        (ApiKey api, short version, CancellationToken closed) = ((ApiKey)frame.ApiKey, frame.Version, session.Closed);
        if (await inner.HandleAsync(session, frame).ConfigureAwait(false) is not { } response)
            return null;

        if (api == ApiKey.Produce && lost.IsArmed && lost.TryLose(WrittenTopics(response, version)))
        {
            response.Release();
            throw new ClientLostException("the test dropped a produce response", new IOException());
        }

        await faults.DelayAsync(FaultKinds.ClientLatency, closed).ConfigureAwait(false);
        return response;
    }

    private List<string> WrittenTopics(ResponseFrame frame, short version)
    {
        byte[] bytes = [.. frame.Segments.SelectMany(segment => segment.ToArray())];
        var reader = new ProtocolReader(bytes.AsMemory(sizeof(int)));
        ResponseHeader.Read(ref reader, ApiCatalogue.Of(ApiKey.Produce), version);
        var response = new ProduceResponse();
        response.Read(ref reader, version);

        // The newest versions identify a topic only by its id.
        return
        [
            .. from topic in response.Responses
               where topic.PartitionResponses.Any(partition => partition.ErrorCode == ErrorCode.None)
               select image().FindTopic(topic.TopicId)?.Name ?? topic.Name,
        ];
    }
}
