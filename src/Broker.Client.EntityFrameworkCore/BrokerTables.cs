using Broker.Client.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Metadata.Builders;

namespace Broker.Client.EntityFrameworkCore;

/// <summary>
/// Adds tables to the application's model in <c>OnModelCreating</c>. Its migrations create them. They follow the
/// model's naming conventions, but not its HiLo keys, length limits or query filters.
/// </summary>
public static class BrokerTables
{
    /// <summary>Adds <c>broker_outbox</c> and <c>broker_outbox_lease</c>, by default in the model's schema.</summary>
    public static ModelBuilder AddOutbox(this ModelBuilder model, string? schema = null)
    {
        EntityTypeBuilder<OutboxRecord> outbox = model.Table<OutboxRecord>("broker_outbox", schema);
        UseIdentity(outbox.Property(record => record.Id).ValueGeneratedOnAdd().Metadata, model.Model);
        outbox.Property(record => record.Topic).HasMaxLength(Outbox.MaxTopicLength);
        outbox.Property(record => record.Key).Metadata.SetMaxLength(null);
        outbox.Property(record => record.Value).Metadata.SetMaxLength(null);
        outbox.Property(record => record.Headers).Metadata.SetMaxLength(null);
        model.Table<OutboxLease>("broker_outbox_lease", schema).Property(lease => lease.Id).ValueGeneratedNever();
        return model;
    }

    /// <summary>Adds <c>broker_inbox</c>, by default in the model's schema.</summary>
    public static ModelBuilder AddInbox(this ModelBuilder model, string? schema = null)
    {
        EntityTypeBuilder<InboxEntry> inbox = model.Table<InboxEntry>("broker_inbox", schema);
        inbox.Property(entry => entry.Id).ValueGeneratedNever();
        inbox.HasIndex(entry => entry.AppliedAt);
        return model;
    }

    private static EntityTypeBuilder<TRow> Table<TRow>(this ModelBuilder model, string name, string? schema)
        where TRow : class
    {
        EntityTypeBuilder<TRow> table = model.Entity<TRow>().ToTable(name, schema);
        table.HasKey("Id");
        return table;
    }

    // With HiLo, each process takes ids from a block of its own, so they are not in the order of saving. Providers
    // share no API for this, only the names of their annotation and of its values. The default is pinned too, because
    // the application may call UseHiLo later.
    private static void UseIdentity(IMutableProperty id, IMutableModel model)
    {
        foreach (IAnnotation annotation in model.GetAnnotations())
        {
            if (annotation.Name.EndsWith(":ValueGenerationStrategy", StringComparison.Ordinal)
                && annotation.Value is Enum strategy
                && Array.Find(Enum.GetNames(strategy.GetType()), IsIdentity) is { } identity
                && ($"{strategy}" == identity || $"{strategy}" == "SequenceHiLo"))
            {
                id.SetAnnotation(annotation.Name, Enum.Parse(strategy.GetType(), identity));
            }
        }

        static bool IsIdentity(string name) => name is "IdentityColumn" or "IdentityByDefaultColumn";
    }
}
