using System.ComponentModel;
using System.Text.Json;
using Broker.HttpApi.Endpoints;
using Broker.HttpApi.Errors;
using Broker.Protocol.Admin;

namespace Broker.HttpApi.Queues;

/// <summary>The configs and policies in a request that creates or changes a queue.</summary>
internal record QueueChange : QueuePolicies
{
    [Description("Group and topic configs. In a change: group configs and the topic's limits; null resets one.")]
    public Dictionary<string, JsonElement>? Configs { get; init; }

    public IReadOnlyDictionary<string, string?> ToConfigs()
    {
        try
        {
            return ToConfigs(ConfigEndpoints.ValuesOf(Configs ?? []));
        }
        catch (ArgumentException twice)
        {
            throw ProblemException.Invalid(twice.Message, "Remove it from configs.");
        }
    }
}
