using Broker.Metadata.Fields;

namespace Broker.Metadata.Exchanges.Policies;

/// <summary>Expresses a queue's policies in the form of <see cref="QueueDeclaration.Policy"/>. Pure.</summary>
internal static class PolicyArguments
{
    /// <summary>The declaration's own values, and for the other arguments those of its applied policies.</summary>
    public static FieldTable Of(QueueDeclaration queue)
    {
        if (queue.Applied is not { } applied)
            return queue.Policy;

        QueueArguments settings = queue.Settings;
        IEnumerable<(string, FieldValue)> added =
            from name in PolicyRules.QueueArguments
            where !applied[name].IsMissing && queue.Policy[name].IsMissing
            where name != "x-dead-letter-routing-key" || settings.DeadLetterExchange is not null
            select (name, name == "x-overflow" && settings.IsQuorum ? settings[name] : applied[name]);
        return FieldTable.Of(queue.Policy.Fields.Select(each => (each.Name, each.Value)).Concat(added)).Normalize();
    }
}
