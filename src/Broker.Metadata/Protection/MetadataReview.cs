using Broker.Metadata.Exchanges;

namespace Broker.Metadata;

/// <summary>
/// Compares the resolved rules, and the routes of waiting messages, before and after a change of the metadata
/// (docs/design/data-safety.md). The controller refuses by its result, and dry runs report it. It looks only at what
/// the records touch. Pure, and not thread-safe.
/// </summary>
/// <param name="isProtectedOnly">Skips the losses that no protection can forbid.</param>
internal sealed class MetadataReview(
    ClusterImage before, ClusterImage after, ReviewContext context, bool isProtectedOnly = false)
{
    private readonly Dictionary<ReviewSubject, (Loss[] Losses, Refusal? Refusal)> _found = [];

    private RouteReview Routes => field ??= new(before, after, isProtectedOnly);

    private RuleReview Rules => field ??= new(before, after, context, Routes);

    /// <summary>The error for records that would make a protected resource lose data; otherwise null.</summary>
    public static Refusal? Refuse(ClusterImage image, IReadOnlyList<MetadataRecord> records, ReviewContext context) =>
        !image.Protections.IsEmpty
        && records.Any(each => IsRefusable(each, image, context) && ReviewSubject.Of(each, image).Any())
            ? new MetadataReview(image, image.Apply(records, image.Index + 1), context, isProtectedOnly: true)
                .RefusalOf(records)
            : null;

    /// <summary>The losses in what these records touch. They may be only a part of the change.</summary>
    public IEnumerable<Loss> LossesOf(IReadOnlyList<MetadataRecord> records) => records
        .Select(each => (each as DeclarationRemoved)?.Declaration).OfType<BindingDeclaration>()
        .Select(DataLoss.OfBinding).Concat(SubjectsOf(records).SelectMany(subject => Find(subject).Losses));

    public Refusal? RefusalOf(IEnumerable<MetadataRecord> records) =>
        SubjectsOf(records.Where(each => IsRefusable(each, before, context)))
            .Select(subject => Find(subject).Refusal).FirstOrDefault(each => each is not null);

    /// <summary>A queue that ends with its clients or by its expiry is deleted whatever depends on it.</summary>
    private static bool IsRefusable(MetadataRecord record, ClusterImage image, ReviewContext context) => record switch
    {
        DeclarationRemoved { Declaration: QueueDeclaration } => false,
        TopicDeleted deleted when image.FindTopic(deleted.Topic) is { } topic =>
            !ProtectedNames.IsExempt(image, topic.Name)
            && !(context.AllowsExpiry && image.FindQueue(topic) is { IsExpiring: true }),
        _ => true,
    };

    private IEnumerable<ReviewSubject> SubjectsOf(IEnumerable<MetadataRecord> records) =>
        records.SelectMany(record => ReviewSubject.Of(record, before)).Distinct();

    private (Loss[] Losses, Refusal? Refusal) Find(ReviewSubject subject)
    {
        if (_found.TryGetValue(subject, out var known))
            return known;
        if (subject.Kind == SubjectKind.Defaults)
            return _found[subject] = ([], Rules.RefuseDefaults());
        if (isProtectedOnly && subject.Kind != SubjectKind.Exchange
            && !(subject.Kind == SubjectKind.Name && IsProtected(subject.Name)))
        {
            return ([], null);
        }

        Loss[] losses = [.. LossesOf(subject)];
        Refusal? refusal = losses.Select(each => each.Refusal).FirstOrDefault(each => each is not null)
            ?? (subject is { Kind: SubjectKind.Name, Name: var name }
                ? Rules.RefuseDeadLetterTopic(name) ?? Rules.RefuseNameStrategy(name)
                : null);
        return _found[subject] = (losses, refusal);
    }

    private bool IsProtected(string name) =>
        ProtectedNames.Covering(before, name).Any() || ProtectedNames.OfName(after, name).Any();

    private IEnumerable<Loss> LossesOf(ReviewSubject subject) => subject.Kind switch
    {
        SubjectKind.Name => Rules.LossesOf(subject.Name).Concat(Routes.OfDeadLetters(after.FindQueue(subject.Name))),
        SubjectKind.Exchange => Routes.Through(subject.Host, subject.Name),
        SubjectKind.TransientQueue => Rules.LossesOfTransient(subject.Host, subject.Name)
            .Concat(Routes.OfDeadLetters(after.FindQueue(subject.Host, subject.Name))),
        SubjectKind.NamedQueue => Routes.ToQueue(subject.Host, subject.Name),
        SubjectKind.Alternate => Routes.OfUnroutable(subject.Host, subject.Name),
        SubjectKind.Policy or SubjectKind.OperatorPolicy =>
            Routes.OfPolicy(new(subject.Host, subject.Name, subject.Kind == SubjectKind.OperatorPolicy)),
        SubjectKind.Defaults or SubjectKind.Safeguards or SubjectKind.Admission => [],
    };
}
