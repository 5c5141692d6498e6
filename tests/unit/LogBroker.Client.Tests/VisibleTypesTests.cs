using System.ComponentModel;
using System.Reflection;
using LogBroker.Protocol;

namespace LogBroker.Client.Tests;

/// <summary>IntelliSense shows what applications use. A new public type for the broker or the tools needs the attribute.</summary>
public sealed class VisibleTypesTests
{
    [Fact]
    public void TheProtocolShowsOnlyErrorsRecordsAccessAndSchemas()
    {
        string[] shown =
        [
            nameof(ErrorCode), nameof(RecordHeader), nameof(TopicPartition),
            nameof(AccessOperation), nameof(AccessPattern), nameof(AccessPermission), nameof(AccessResource), nameof(AccessRule),
            nameof(AccessRuleFilter), nameof(QuotaEntity), nameof(QuotaKeys), nameof(PrefixLimits),
            nameof(ReferencedSchema), nameof(ResolvedSchema), nameof(SchemaCompatibility), nameof(SchemaDefinition), nameof(SchemaFormat),
            nameof(SchemaMode), nameof(SchemaVersion), nameof(StoredSchema), nameof(SubjectReference),
            nameof(SubjectSettings), nameof(SubjectSummary),
        ];
        Assert.Equal(shown.Order(), VisibleBeside(typeof(ErrorCode)).Order());
    }

    [Fact]
    public void TheClientShowsNoTypesForMirroringRestoringOrMoving() => Assert.All(
        VisibleBeside(typeof(LogBrokerClient)), name => Assert.DoesNotMatch("Mirror|Restore|Archive|Move|Recovery", name));

    private static IEnumerable<string> VisibleBeside(Type one) => one.Assembly.GetExportedTypes()
        .Where(type => type.Namespace == one.Namespace && !type.IsNested)
        .Where(type => type.GetCustomAttribute<EditorBrowsableAttribute>(inherit: false)?.State != EditorBrowsableState.Never)
        .Select(type => type.Name);
}
