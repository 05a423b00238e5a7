- name: Manual
  href: docs/
  topicHref: docs/index.md
- name: .NET API
  href: api/
  topicUid: Broker.Client
