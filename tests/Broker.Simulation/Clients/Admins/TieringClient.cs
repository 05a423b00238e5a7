using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Simulation.Clients.Admins;

/// <summary>Turns tiering on for every topic soon after its creation, with almost no local retention.</summary>
internal sealed class TieringClient(KafkaClient client, Func<ClusterImage> image, Func<bool> isOver)
{
    private const sbyte TopicResource = 2;

    public async Task RunAsync()
    {
        var tiered = new HashSet<TopicId>();
        while (!isOver())
        {
            await client.PauseAsync(100);
            foreach (TopicImage topic in image().Topics.Values.OrderBy(topic => topic.Name, StringComparer.Ordinal))
            {
                if (!InternalTopics.IsInternal(topic.Name) && !tiered.Contains(topic.Id) && !isOver()
                    && await EnableAsync(topic.Name))
                {
                    tiered.Add(topic.Id);
                }
            }
        }
    }

    private async Task<bool> EnableAsync(string topic)
    {
        var request = new IncrementalAlterConfigsRequest();
        request.Resources.Add(new()
        {
            ResourceType = TopicResource,
            ResourceName = topic,
            Configs =
            {
                new() { Name = "remote.storage.enable", Value = "true" },
                new() { Name = "segment.bytes", Value = "2048" },
                new() { Name = "local.retention.bytes", Value = client.Queue.Chance(0.7) ? "0" : "4000" },
            },
        });
        if ((await client.TryAskAsync(client.AnyBroker(), request, 1))?.Responses[0] is not { } response)
            return false;
        if (response.ErrorCode == ErrorCode.InvalidConfig)
            client.Complain($"tiering of {topic} is refused: {response.ErrorMessage}");
        return response.ErrorCode == ErrorCode.None;
    }
}
