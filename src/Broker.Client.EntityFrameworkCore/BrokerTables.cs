using Broker.Client.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.EntityFrameworkCore.Storage.ValueConversion;

namespace Broker.Client.EntityFrameworkCore;

/// <summary>
/// Adds tables to the application's model in <c>OnModelCreating</c>. Its migrations create them. They follow the
/// model's naming conventions, but not its HiLo keys, length limits, column types or query filters, nor converters that
/// change numbers or topic names.
/// </summary>
public static class BrokerTables
{
    /// <summary>Adds <c>broker_outbox</c> and <c>broker_outbox_lease</c>, by default in the model's schema.</summary>
    public static ModelBuilder AddOutbox(this ModelBuilder model, string? schema = null)
    {
        EntityTypeBuilder<OutboxRecord> outbox = model.Table<OutboxRecord>("broker_outbox", schema);
        UseIdentity(outbox.Property(record => record.Id).ValueGeneratedOnAdd().Metadata, model.Model);
        IMutableProperty topic = outbox.Property(record => record.Topic).Metadata;
        SetLength(topic, Outbox.MaxTopicLength);
        SetLength(outbox.Property(record => record.Key).Metadata, null);
        SetLength(outbox.Property(record => record.Value).Metadata, null);
        SetLength(outbox.Property(record => record.Headers).Metadata, null);

        // Any other converter stays, because it may encrypt the rows, and existing rows need it.
        if (ChangesNames(topic))
            RemoveConversion(topic);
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

    /// <summary>Whether a topic name would be read back as another one, such as in upper case.</summary>
    internal static bool ChangesNames(IReadOnlyProperty topic)
    {
        const string Name = "Shop.orders-eu_1";
        return topic.GetValueConverter() is { } converter
            && converter.ConvertFromProvider(converter.ConvertToProvider(Name)) is not Name;
    }

    private static EntityTypeBuilder<TRow> Table<TRow>(this ModelBuilder model, string name, string? schema)
        where TRow : class
    {
        EntityTypeBuilder<TRow> table = model.Entity<TRow>().ToTable(name, schema);
        table.HasKey("Id");

        // Ids, times and hashes need all 64 bits, and the database must generate and compare them.
        foreach (IMutableProperty number in table.Metadata.GetProperties()
            .Where(each => each.ClrType == typeof(long) || each.ClrType == typeof(long?)))
        {
            RemoveConversion(number);
            number.SetColumnType(null);
            number.SetPrecision(null);
            number.SetScale(null);
        }

        return table;
    }

    private static void SetLength(IMutableProperty property, int? max)
    {
        property.SetColumnType(null);
        property.SetIsFixedLength(null);
        property.SetMaxLength(max);
    }

    private static void RemoveConversion(IMutableProperty property)
    {
        property.SetValueConverter((ValueConverter?)null);
        property.SetProviderClrType(null);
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
