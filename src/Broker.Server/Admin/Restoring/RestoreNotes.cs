using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Server.Controller;

namespace Broker.Server.Admin.Restoring;

/// <summary>Describes what is tied to a topic's name or id, and so does not carry over to its restored copy.</summary>
internal static class RestoreNotes
{
    /// <summary>A restore grants no access by itself.</summary>
    public static IEnumerable<string> OfAcls(ClusterImage saved, ClusterImage current, TopicImage source, string name)
    {
        AclBinding[] missing =
        [
            .. Grants(current, source.Name).Concat(Grants(saved, source.Name))
                .ExceptBy(Grants(current, name).Select(each => each.Effect), each => each.Effect)
                .Select(each => each.Acl).Distinct(),
        ];
        return missing is [] ? [] :
        [
            $"{name} is not covered by {CountText.Of(missing.Length, "ACL")} of the original, such as '{missing[0]}'. "
            + "Add what it needs with 'broker acl add'.",
        ];

        // The effect leaves out how the ACL names the resource.
        IEnumerable<(AclBinding Acl, AclBinding Effect)> Grants(ClusterImage image, string topic) =>
            from acl in image.Access.Acls
            where acl.ResourceType == AclResourceType.Topic
                || (acl.ResourceType == AclResourceType.Group && saved.FindQueue(source) is not null)
            let isOfSubject = acl.ResourceName.StartsWith(AclBinding.SubjectPrefix, StringComparison.Ordinal)
            from suffix in isOfSubject ? ["-key", "-value"] : (string[])[""]
            where acl.AppliesTo(isOfSubject ? AclBinding.SubjectPrefix + topic + suffix : topic)
            select (acl, acl with { ResourceName = suffix, PatternType = AclPatternType.Literal });
    }

    /// <param name="letters">The dead-letter topic of the restored queue.</param>
    public static IEnumerable<string> OfDeadLetters(
        ClusterImage saved, ClusterImage current, string source, string name, string letters)
    {
        (TopicImage? before, TopicImage? now) = (saved.FindTopic(letters), current.FindTopic(letters));
        if (before is not null && now is not null && before.Id != now.Id)
        {
            yield return $"{letters} was created again since the backup, and stays as it is. For the backup's dead "
                + "letters, restore that topic under another name.";
        }
        else if (name != source && (now ?? before) is not null
            && letters == saved.GroupOf(source).DeadLetterTopic)
        {
            yield return $"{name} shares the dead-letter topic {letters}, whose earlier records belong to {source}. "
                + $"`{Shell.Command($"broker queue redrive {source} --from-topic {letters} --to-topic {name}")}` "
                + "sends them to the copy.";
        }
    }
}
