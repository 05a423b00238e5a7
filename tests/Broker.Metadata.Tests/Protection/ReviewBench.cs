using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using static Broker.Metadata.Tests.Exchanges.TopologyBench;

namespace Broker.Metadata.Tests.Protection;

/// <summary>An image that changes by steps in words, which are separated by semicolons.</summary>
internal sealed class ReviewBench
{
    private readonly bool _storesOverrides;

    /// <param name="level">Below level 13, the steps store what an old release did: no overrides.</param>
    public ReviewBench(string steps, int level = FeatureLevel.Newest)
    {
        _storesOverrides = level >= FeatureLevel.QueueOverrides;
        Image = Image with { Level = Math.Max(level, FeatureLevel.Floor) };
        Run(steps);
    }

    public ClusterImage Image { get; set; } = Cluster.OfSize(1);

    public QueueRules RulesOf(string name) => Image.GroupOf(name).Rules;

    public ReviewBench Run(string steps)
    {
        foreach (string step in Split(steps))
        {
            ChangeDraft draft = new(Image);
            if (step.Split(' ') is ["protect", var name])
                Image = Image.Then(new ProtectionChanged(name.TrimEnd('*'), IsPrefix: name.EndsWith('*')));
            else if (Make(draft, step) is not [_, ..] records)
                throw new ArgumentException($"no change: {step}");
            else if (!_storesOverrides && records is [.., QueueOverrides overrides])
                Image = draft.Image.Then(overrides with { Configs = [] });
            else
                Image = draft.Image;
        }

        return this;
    }

    /// <summary>Also checks that the controller's shorter review refuses the same.</summary>
    public (string Losses, string? Refusal) Review(string steps)
    {
        ChangeDraft draft = new(Image);
        MetadataRecord[] records = [.. Split(steps).SelectMany(step => Make(draft, step))];
        MetadataReview review = draft.Review(ReviewContext.BuiltIn);
        Refusal? refusal = review.RefusalOf(records);
        Xunit.Assert.Equal(
            refusal, new MetadataReview(Image, draft.Image, ReviewContext.BuiltIn, true).RefusalOf(records));
        IEnumerable<Loss> losses = review.LossesOf(records).Where(each => !each.Description.Contains("this binding"));
        return (string.Join("; ", Loss.Summarize(losses, _ => true)).Replace(" in vhost '/'", ""), refusal?.Message);
    }

    public string Cascade(string steps)
    {
        ChangeDraft draft = new(Image);
        MetadataRecord[] records = [.. Split(steps).SelectMany(step => Make(draft, step))];
        return string.Join("; ", draft.CascadeOf(records).Describe(records, _ => true)).Replace("it also deletes ", "");
    }

    private static string[] Split(string steps) =>
        steps.Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static MetadataRecord[] Make(ChangeDraft draft, string step)
    {
        string[] words = [.. step.Split(' '), "", ""];
        BindingDeclaration binding = new(
            "/", words[1], words[2] is ['>', ..] ? BindingKind.Exchange : BindingKind.Queue, words[2].TrimStart('>'),
            words[3]);
        return words[0] switch
        {
            "queue" => draft.Declare(new QueueDeclaration("/", words[1], Arguments: Table(words[2]))),
            "exchange" => draft.Declare(new ExchangeDeclaration("/", words[1], words[2], Arguments: Table(words[3]))),
            "auto" => draft.Declare(new ExchangeDeclaration("/", words[1], "direct", IsAutoDelete: true)),
            "bind" => draft.Declare(binding),
            "unbind" => draft.Delete(binding),
            "delete-queue" => draft.Delete(new QueueDeclaration("/", words[1])),
            "delete-exchange" => draft.Delete(new ExchangeDeclaration("/", words[1], "")),
            "set" => draft.Configure(words[1], new Dictionary<string, string?> { [words[2]] = words[3] }),
            "unset" => draft.Configure(words[1], new Dictionary<string, string?> { [words[2]] = null }),
            "policy" => Change(new PolicyDeclaration(
                "/", words[1], false, $"^{words[2]}$", Priority: words[1].Length, Definition: Table(words[3]))),
            "delete-policy" => Change(new DeclarationRemoved(new PolicyDeclaration("/", words[1], false))),
            _ => throw new ArgumentException(step),
        };

        MetadataRecord[] Change(TopologyRecord policy) => draft.ChangePolicies([policy], out _)![0];
    }
}
