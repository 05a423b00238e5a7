using System.Text.Json.Nodes;
using Broker.Model.Acls;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Chaos.Harness.Operators.Rules.Steps;

/// <summary>Steps that need the schema registry or logins, so only real brokers run them. Each has new names.</summary>
internal static class NeighbourSteps
{
    /// <summary><c>delete-schema NAME [protected]</c> permanently deletes the subject of a topic.</summary>
    public static async Task<bool> DeleteSchemaAsync(RuleContext context, Step step)
    {
        string topic = NewName(context, step);
        string subject = $"subjects/{topic}-value";

        // The title keeps other subjects from sharing the schema's id.
        string schema = new JsonObject
        {
            ["schemaType"] = "JSON",
            ["schema"] = $$"""{"type":"integer","title":"{{topic}}"}""",
        }.ToJsonString();
        if (await CallAsync(HttpMethod.Post, $"{subject}/versions", schema) is not { Body: { } registered })
            return false;

        int id = (int)registered["id"]!;
        await context.RetryAsync(() => context.Calls.RunAsync(QueueOperations.Create, new(topic, Partitions: 1)));
        await context.RetryAsync(() => context.Calls.ProduceAsync(topic, MessageFormat.Write([0], id, context.Now)));
        if (step.Has("protected"))
            await context.RetryAsync(() => context.Calls.RunAsync(ProtectionOperations.Add, new(new(topic))));
        await CallAsync(HttpMethod.Delete, subject);
        await CallAsync(HttpMethod.Delete, $"{subject}?permanent=true");
        bool isKept = await CallAsync(HttpMethod.Get, $"schemas/ids/{id}") is { IsSuccess: true };
        return isKept == step.Has("protected") ? true : throw (isKept
            ? new ViolationException("Blocked", $"the schema of {topic} stays, although the topic is not protected")
            : new ViolationException("Undecodable", $"{topic} is protected, but the schema of its records is gone"));

        Task<(bool IsSuccess, JsonNode? Body)?> CallAsync(HttpMethod method, string path, string? body = null) =>
            context.RetryAsync(() => context.Transport.CallRegistryAsync(method, path, body));
    }

    /// <summary>
    /// <c>claim-topic NAME [protect-first]</c>: a user who may only write to a topic makes it the dead-letter topic of
    /// a protected queue. That must not protect the topic from its owner.
    /// </summary>
    public static async Task<bool> ClaimTopicAsync(RuleContext context, Step step)
    {
        string user = NewName(context, step);
        (string queue, string topic) = ($"{user}.own.jobs", $"{user}.other");
        AclBinding[] acls =
        [
            .. from type in new[] { AclResourceType.Topic, AclResourceType.Group }
               select new AclBinding($"User:{user}", AclOperation.All, type, $"{user}.own.")
               {
                   PatternType = AclPatternType.Prefixed,
               },
            new($"User:{user}", AclOperation.Write, AclResourceType.Topic, topic),
        ];
        if (await context.Transport.AddUserAsync(user, acls) is not { } login)
            return false;

        OperatorCalls neighbour = new(login, lane: 0, new()) { Entry = context.Calls.Entry };
        foreach (string name in new[] { queue, topic })
            await context.RetryAsync(() => context.Calls.RunAsync(QueueOperations.Create, new(name, Partitions: 1)));
        Dictionary<string, string?> configs = new() { [ClusterView.DeadLetterConfig] = topic };
        await TryAsync(() => neighbour.RunAsync(ProtectionOperations.Add, new(new(topic))));
        if (step.Has("protect-first"))
            await TryAsync(() => neighbour.RunAsync(ProtectionOperations.Add, new(new(queue))));
        await TryAsync(() => neighbour.RunAsync(QueueOperations.Configure, new(queue, configs)));
        await TryAsync(() => neighbour.RunAsync(ProtectionOperations.Add, new(new(queue))));
        return await TryAsync(() => context.Calls.RunAsync(QueueOperations.Purge, new(topic))) is { } refusal
            ? throw new ViolationException("Blocked", $"{user} does not own {topic}, but protected it: {refusal}")
            : true;

        async Task<string?> TryAsync<T>(Func<Task<T>> request)
        {
            try
            {
                await context.RetryAsync(request);
                return null;
            }
            catch (RefusalException refused)
            {
                return refused.Message;
            }
        }
    }

    private static string NewName(RuleContext context, Step step) =>
        $"{context.Host}-{step.Name}{context.Now.ToUnixTimeMilliseconds()}";
}
